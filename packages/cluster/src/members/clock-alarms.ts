import type { ServedLog } from '@commitlog/replicated-log';
import type { Alarm } from '../alarms.js';
import { clockToleranceMs, type VoterClocks } from './voter-clocks.js';

/** A log on this node. */
export type NamedLog = readonly [{ readonly name: string }, Pick<ServedLog, 'member' | 'describe'>];

/** Maximum number of logs that a message names. */
const namedMax = 3;
const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];

/** Reports a wrong clock of this node, and the logs that it leads whose newest time is ahead. */
export function* clockAlarms(clocks: VoterClocks, logs: Iterable<NamedLog>): Generator<Alarm, void, undefined> {
  const { aheadMs = 0, errorMs, corrected } = clocks;
  if (aheadMs > clockToleranceMs) {
    const message = `Its clock is ${spanText(aheadMs)} ahead of the other voters', so it deletes nothing by age. Correct the clock.`;
    yield { kind: 'clock-ahead', message, isWarning: true };
  } else if (errorMs < 0) {
    const message = `Its clock is ${spanText(-errorMs)} behind the other voters', so retention may remove the records that it appends too early. Correct the clock.`;
    yield { kind: 'clock-behind', message, isWarning: true };
  }
  const nowMs = corrected.wallMs();
  const names: string[] = [];
  let newestMs = 0;
  for (const [{ name }, log] of logs) {
    const timeMs = log.member.isLeader ? log.describe().lastAppendTimeMs : undefined;
    if (timeMs === undefined || timeMs - nowMs <= clockToleranceMs) continue;
    names.push(`"${name}"`);
    newestMs = Math.max(newestMs, timeMs);
  }
  if (names.length === 0) return;
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  const which = `${names.length === 1 ? 'log' : 'logs'} ${names.slice(0, namedMax).join(', ')}${more}`;
  const message = `The newest append time of the ${which} is up to ${spanText(newestMs - nowMs)} ahead, because a clock was wrong. Until that time has passed, new records get it too, and retention keeps them longer.`;
  yield { kind: 'append-time-ahead', message, isWarning: true };
}

function spanText(ms: number): string {
  if (ms >= 3 * dayMs) return `${Math.round(ms / dayMs)} d`;
  return ms >= 3 * hourMs ? `${Math.round(ms / hourMs)} h` : `${Math.round(ms / minuteMs)} min`;
}
