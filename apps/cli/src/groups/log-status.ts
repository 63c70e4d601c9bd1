import { explainWait } from '@commitlog/api';
import type { GroupLogDescription, RecordFailure } from '@commitlog/client';
import { facts } from '../presentation/facts.js';
import { count, moment, some } from '../presentation/quantity.js';

type Fact = readonly [name: string, value: string];

/** A paragraph on why a group waits in a log, and on its last failure. Empty if all is well. */
export function statusText({ log, wait, lastFailure, front, waitingLanes = 0 }: GroupLogDescription): string {
  const found: Fact[] = [];
  if (wait !== undefined) found.push(['waits because', explainWait(wait)]);
  if (wait?.untilMs !== undefined) found.push(['waits until', moment(wait.untilMs)]);
  if (front !== undefined) found.push(['read position', `${count(front)}, with ${waitingText(waitingLanes)}`]);
  if (lastFailure !== undefined) found.push(...failureFacts(lastFailure));
  return found.length === 0 ? '' : `\n${facts([['log', log], ...found])}`;
}

function failureFacts({ offset, attempts, timeMs, error, retryAtMs, isDeadLetter }: RecordFailure): Fact[] {
  const outcome = isDeadLetter ? '; it became a dead letter' : '';
  const found: Fact[] = [['last failure', `offset ${offset}, attempt ${attempts}, at ${moment(timeMs)}${outcome}`]];
  if (error !== undefined) found.push(['error', error]);
  if (retryAtMs !== undefined) found.push(['next retry', moment(retryAtMs)]);
  return found;
}

/** One for each key that waits, or for each record if there is no order to keep. */
export function waitingText(waiting: number): string {
  return some(waiting, 'pending retry', 'pending retries');
}

export function pausedText(patterns: readonly string[]): string {
  return `paused in ${patterns.includes('*') ? 'all logs' : patterns.join(', ')}`;
}
