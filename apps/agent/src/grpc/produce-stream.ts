import { ApiError, type logV1, type Outgoing } from '@commitlog/api';
import type { Clock } from '@commitlog/runtime';
import { pipeline } from './pipeline.js';

/** How long an error waits for later records. In a log without a quorum they get no outcome. */
const outcomesMsMax = 1000;

/**
 * Answers a `ProduceStream`, which ends at the first record that fails. Later records may already
 * be on their way. So the error invites a retry only if all of them are refused within a second.
 *
 * @param produce appends a record, and returns its offset
 * @param inFlightMax maximum number of unanswered records
 * @param ready awaited before the next record is read
 */
export async function answerProduceStream(
  requests: AsyncIterable<logV1.ProduceRequest>,
  produce: (request: logV1.ProduceRequest) => Promise<number>,
  responses: Outgoing<logV1.ProduceResponse>,
  inFlightMax: number,
  clock: Clock,
  ready?: () => Promise<void> | undefined,
): Promise<void> {
  const unanswered: Promise<number>[] = [];
  const append = (request: logV1.ProduceRequest): Promise<number> => {
    const appended = produce(request);
    unanswered.push(appended);
    return appended;
  };
  const answer = (offset: number): Promise<void> => {
    void unanswered.shift();
    return responses.write({ offset: BigInt(offset) });
  };
  try {
    await pipeline(requests, append, answer, inFlightMax, ready);
  } catch (error) {
    if (!(error instanceof ApiError) || error.retry !== 'yes') throw error;
    if (await areRefused(unanswered, clock)) throw error;
    const message = `a record was refused (${error.message}), but later ones may be in the log: read it before you send them again`;
    throw new ApiError('OUTCOME_UNKNOWN', message, { cause: error });
  }
}

function areRefused(appends: readonly Promise<number>[], clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.after(outcomesMsMax, () => resolve(false));
    void Promise.allSettled(appends).then((outcomes) => {
      timer.cancel();
      resolve(outcomes.every(isRefused));
    });
  });
}

function isRefused(outcome: PromiseSettledResult<number>): boolean {
  return outcome.status === 'rejected' && outcome.reason instanceof ApiError && outcome.reason.retry !== 'idempotent';
}
