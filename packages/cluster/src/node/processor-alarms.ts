import type { Alarm } from '../alarms.js';

/** From this share on, a node is short of processor time. The alert has the same threshold. */
const shortageMin = 0.5;

/** @param shortage the share of the recent time in which due work waited, from 0 to 1 */
export function processorAlarms(shortage: number): Alarm[] {
  if (shortage < shortageMin) return [];
  const message = `It is short of processor time: work that was due has waited for ${Math.round(100 * shortage)} % of the last seconds, so its clients are slowed down. Raise its processor limit, or reduce the load.`;
  return [{ kind: 'processor-shortage', message, isWarning: true }];
}
