import { setMaxListeners } from 'node:events';
import { ApiError, type Principal } from '@commitlog/api';
import type { Broker, Session } from '@commitlog/broker';
import { recordsFrom } from '@commitlog/record';
import { type Clock, untilAborted, withTimeout } from '@commitlog/runtime';
import type { IndexedLog } from '../logs/log-index.js';

export interface JobKeysComponents {
  readonly broker: Pick<Broker, 'session'>;
  /** This node. */
  readonly principal: Principal;
  readonly clock: Clock;
}

/** Longer keys are cut, so that a page of jobs fits into a message. */
const keyBytesMax = 1024;

/**
 * Reads the keys of some records, because progress has only their hashes. The result lacks the
 * records that were removed, or could not be read in time.
 *
 * @param offsets in ascending order
 */
export async function readKeys(
  {
    log,
    offsets,
    timeoutMs,
  }: { readonly log: IndexedLog; readonly offsets: readonly number[]; readonly timeoutMs: number },
  { broker, principal, clock }: JobKeysComponents,
): Promise<ReadonlyMap<number, Buffer>> {
  return await withTimeout({ timeoutMs }, clock, async (signal) => {
    setMaxListeners(0, signal);
    const deadlineMs = clock.wallMs() + timeoutMs;
    const session = broker.session({ principal, timesForwarded: 0, mayUse: () => true, signal, deadlineMs });
    const keys = new Map<number, Buffer>();
    const unread = new Set(offsets);
    try {
      for (const first of unread) {
        for (const { offset, key } of recordsFrom(await untilAborted(batchAt(first, log, session), signal), first)) {
          if (unread.delete(offset) && key !== undefined) keys.set(offset, Buffer.from(key.subarray(0, keyBytesMax)));
        }
      }
    } catch (error) {
      // The jobs are listed also while their log is unavailable.
      if (!(error instanceof ApiError || signal.aborted)) throw error;
    } finally {
      session.close();
    }
    return keys;
  });
}

/** @returns no bytes if retention has removed the record */
async function batchAt(offset: number, { name: log, id: logId }: IndexedLog, session: Session): Promise<Buffer> {
  const options = { from: { offset }, linearizable: true, maxBytes: 1, decompresses: true, acceptsGaps: true };
  try {
    for await (const { bytes } of session.read({ log, logId }, options)) if (bytes.length > 0) return bytes;
  } catch (error) {
    if (!(error instanceof ApiError && error.code === 'OFFSET_OUT_OF_RANGE')) throw error;
  }
  return Buffer.alloc(0);
}
