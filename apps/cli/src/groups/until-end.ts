import type { ConsumedLog } from '@commitlog/client';
import type { Clock } from '@commitlog/runtime';

/** A member gets its first logs within this time, also after another member has died. */
export const firstLogsMs = 5000;
/** The others follow within this time, because some logs answer later. */
const otherLogsMs = 500;

/**
 * Calls `end` once a consumer has processed all known records of its logs. Pass the result as the
 * callback `progress`.
 */
export function untilEnd(
  clock: Clock,
  end: (logs: readonly ConsumedLog[]) => void,
): (logs: readonly ConsumedLog[]) => void {
  let changedMs = clock.monotonicMs();
  let count = 0;
  return (logs) => {
    const nowMs = clock.monotonicMs();
    if (logs.length !== count) changedMs = nowMs;
    count = logs.length;
    const isComplete = nowMs - changedMs >= (count === 0 ? firstLogsMs : otherLogsMs);
    if (isComplete && logs.every(({ lag }) => lag === 0)) end(logs);
  };
}
