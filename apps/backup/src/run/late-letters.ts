import type { Commitlog, LogDescription } from '@commitlog/client';
import { mapAtOnce } from '@commitlog/runtime';
import { isExpected } from '../errors.js';
import { logsOf } from './cluster-state.js';
import { askEnd } from './open-transactions.js';
import type { Outcome } from './outcome.js';

/** Number of logs that are asked at a time. */
const askedMax = 256;

/**
 * The dead-letter logs that may have more records than their copies. Without a cut, such a letter
 * may be older than a result that the run has copied.
 */
export async function lateLetterLogs(
  outcomes: ReadonlyMap<string, Outcome>,
  client: Commitlog,
  signal: AbortSignal,
): Promise<readonly LogDescription[]> {
  const isLate = async (log: LogDescription): Promise<boolean> => {
    const { updated, error } = outcomes.get(log.id) ?? {};
    if (updated === undefined || error !== undefined) return true;
    const source = client.log(log.name);
    try {
      return (
        (await askEnd(source, { logId: log.id, consistency: 'linearizable', signal })).offset > updated.entry.nextOffset
      );
    } catch (failure) {
      if (isExpected(failure)) return true;
      throw failure;
    } finally {
      await source.close();
    }
  };
  const failed = [...outcomes.values()].flatMap(({ log, error }) => (error === undefined ? [] : log));
  const letters = [...failed, ...(await logsOf(client))].filter(({ deadLettersOf }) => deadLettersOf !== undefined);
  const answers = await mapAtOnce(letters, askedMax, isLate);
  return letters.filter((_, at) => answers[at]);
}
