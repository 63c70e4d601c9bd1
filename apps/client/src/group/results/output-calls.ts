import type { groupsV1 } from '@commitlog/api/client';
import { Backoff, sleep, type TaskLimit } from '@commitlog/runtime';
import { CommitlogError } from '../../errors.js';
import { isFinal } from '../../failures.js';
import { settledOrLate } from '../../waiting/settled-or-late.js';
import type { GroupWorld } from '../world.js';

/** What the output of `transform` needs of its `LogWorker`. */
export interface OutputWorker {
  readonly assigned: groupsV1.AssignedLog;
  readonly isEnding: boolean;
  originOf(offset: number): number;
  owned(): Promise<boolean>;
}

/** Each kind has its own limit, so that results do not wait behind the openings of other logs. */
export type OutputCall = 'open' | 'append';

export interface OutputComponents {
  readonly world: Pick<GroupWorld, 'clock' | 'random' | 'openProducer' | 'get'>;
  /** Shared by all input logs of a consumer. While calls wait, results gather in larger batches. */
  readonly calls: Readonly<Record<OutputCall, TaskLimit>>;
  readonly onError: (error: CommitlogError) => void;
  /** Stops the consumer. */
  readonly fail: (error: CommitlogError) => void;
}

/** A call counts towards its limit for this long. Its partition may have no quorum. */
const countedMs = 1000;

/**
 * Repeats a call to the output of `transform` until it succeeds.
 *
 * @returns `undefined` if the input log was lost or given up, or the consumer must stop
 */
export async function callOutput<R>(
  { log, kind }: { readonly log: string; readonly kind: OutputCall },
  worker: Pick<OutputWorker, 'owned' | 'isEnding'>,
  { world, calls, onError, fail }: OutputComponents,
  call: () => Promise<R | undefined>,
): Promise<R | undefined> {
  const backoff = new Backoff(world.random);
  for (;;) {
    try {
      const begun = await calls[kind].run(async () => {
        if (!(await worker.owned())) return undefined;
        const result = call();
        await settledOrLate(result, countedMs, world.clock);
        return { result };
      });
      return await begun?.result;
    } catch (cause) {
      const error = cause as CommitlogError;
      if (isFinal(error)) {
        fail(new CommitlogError(error.code, `cannot write to the log ${log}: ${error.message}`, { cause }));
        return undefined;
      }
      onError(error);
      // Do not delay `close()` until the output log recovers. The next owner finds out whether the
      // batch was appended.
      if (worker.isEnding) return undefined;
      await sleep(backoff.nextMs(), world.clock);
    }
  }
}
