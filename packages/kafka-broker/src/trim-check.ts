import { setMaxListeners } from 'node:events';
import { ApiError } from '@commitlog/api';
import type { Broker, Caller, Session } from '@commitlog/broker';
import { type Clock, TaskLimit, untilAborted, withTimeout } from '@commitlog/runtime';
import { readClosed } from './end-watches.js';
import type { PartitionReader } from './partition-reader.js';

export interface TrimCheckComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly caller: Caller;
  readonly clock: Clock;
}

/** How long a Fetch waits for other nodes, and how many of its partitions ask at the same time. */
const askMsMax = 3000;
const askingMax = 32;

/**
 * Drops records that were read ahead, if DeleteRecords, a trim or retention has removed them from
 * the log since. The next read of such a partition fails with OFFSET_OUT_OF_RANGE.
 */
export class TrimCheck {
  readonly #with: TrimCheckComponents;
  readonly #session: Session;

  constructor(components: TrimCheckComponents) {
    this.#with = components;
    this.#session = components.broker.session(components.caller);
  }

  /** Checks the logs that this node stores. @returns the readers that it could not check */
  checkLocal(readers: readonly PartitionReader[]): PartitionReader[] {
    const remote: PartitionReader[] = [];
    for (const reader of readers) {
      if (!reader.hasReadAhead) continue;
      const start = this.#session.localStartOf(reader.call);
      if (start === undefined) remote.push(reader);
      else if (start > reader.offset!) reader.drop();
    }
    return remote;
  }

  /** Asks the nodes that store the logs. Without an answer, the records are dropped too. */
  async checkRemote(readers: readonly PartitionReader[]): Promise<void> {
    const { broker, caller, clock } = this.#with;
    await withTimeout({ timeoutMs: askMsMax, reason: () => readClosed }, clock, async (signal) => {
      setMaxListeners(0, signal);
      const session = broker.session({ ...caller, signal });
      const asking = new TaskLimit(askingMax);
      const check = async (reader: PartitionReader): Promise<void> => {
        try {
          signal.throwIfAborted();
          if (await untilAborted(isTrimmed(reader, session), signal)) reader.drop();
        } catch (error) {
          if (!(error instanceof ApiError)) throw error;
          // If the error lasts, the next read reports it.
          reader.drop();
        }
      };
      await Promise.all(readers.map((reader) => asking.run(() => check(reader))));
    });
  }
}

/** Unlike `Session.bounds`, a read needs no quorum. */
async function isTrimmed({ call, offset = 0 }: PartitionReader, session: Session): Promise<boolean> {
  for await (const { trimmedOffset = 0 } of session.read(call, { from: 'end', scope: 'stored' })) {
    if (trimmedOffset > offset) return true;
  }
  return false;
}
