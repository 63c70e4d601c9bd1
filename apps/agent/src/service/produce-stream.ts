import { ApiError, type logV1, type Outgoing } from '@commitlog/api';
import { pipeline } from './pipeline.js';

/**
 * Answers a `ProduceStream`, which ends at the first record that fails. Later records may already
 * be on their way. So the error invites a retry only if none of them was appended.
 *
 * @param produce appends a record, and returns its offset
 * @param inFlightMax maximum number of unanswered records
 */
export async function answerProduceStream(
  requests: AsyncIterable<logV1.ProduceRequest>,
  produce: (request: logV1.ProduceRequest) => Promise<number>,
  responses: Outgoing<logV1.ProduceResponse>,
  inFlightMax: number,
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
    await pipeline(requests, append, answer, inFlightMax);
  } catch (error) {
    if (!(error instanceof ApiError) || error.retry !== 'yes') throw error;
    if ((await Promise.allSettled(unanswered)).every(isRefused)) throw error;
    const message = `a record was refused (${error.message}), but later ones may be in the log: read it before you send them again`;
    throw new ApiError('OUTCOME_UNKNOWN', message, { cause: error });
  }
}

function isRefused(outcome: PromiseSettledResult<number>): boolean {
  return outcome.status === 'rejected' && outcome.reason instanceof ApiError && outcome.reason.retry !== 'idempotent';
}
