import type { Group } from '../state/group.js';
import type { Subscription } from '../state/group-records.js';
import type { IndexedLog } from './log-index.js';
import { matcherOf } from './patterns.js';
import { type ConsumeRules, mayConsume } from './selections.js';

/* A group remembers what its members ask for. So it knows its logs while no member runs. */

/** Limits for one group. The largest valid subscription fits. */
export const subscriptionLimits = { count: 32, bytes: 65_536 } as const;

/** Each round compares the same objects again. */
const keys = new WeakMap<Subscription, string>();

function keyOf(subscription: Subscription): string {
  let key = keys.get(subscription);
  if (key === undefined) {
    const { subject, patterns, matchesDeadLetters, isFromStart } = subscription;
    key = JSON.stringify({ subject, patterns: patterns.toSorted(), matchesDeadLetters, isFromStart });
    keys.set(subscription, key);
  }
  return key;
}

/**
 * Adds the subscriptions of running members. At the limit, the oldest unused ones make room. Used
 * ones stay, because members would otherwise replace each other's in every round.
 *
 * @returns `stored` itself as `kept` if nothing was added, and whether all of `used` are kept
 */
export function remember(
  stored: readonly Subscription[],
  used: readonly Subscription[],
): { readonly kept: readonly Subscription[]; readonly isComplete: boolean } {
  const usedByKey = new Map(used.map((each) => [keyOf(each), each]));
  const isUsed = (each: Subscription): boolean => usedByKey.has(keyOf(each));
  let kept = stored;
  for (const [key, added] of usedByKey) {
    if (kept.some((each) => keyOf(each) === key)) continue;
    let next = [...kept, added];
    if (!fit(next.filter(isUsed))) return { kept, isComplete: false };
    for (const old of stored) if (!isUsed(old) && !fit(next)) next = next.filter((each) => each !== old);
    kept = next;
  }
  return { kept, isComplete: true };
}

function fit(subscriptions: readonly Subscription[]): boolean {
  const bytes = subscriptions.reduce((sum, each) => sum + Buffer.byteLength(keyOf(each)), 0);
  return subscriptions.length <= subscriptionLimits.count && bytes <= subscriptionLimits.bytes;
}

/** Returns a function that finds the subscriptions whose members want a log and may consume it. */
export function subscribersOf(
  subscriptions: readonly Subscription[],
  rules: ConsumeRules,
): (
  log: Pick<IndexedLog, 'name' | 'partitioned' | 'sharedName' | 'isForDeadLetters' | 'deadLettersOf'>,
) => readonly Subscription[] {
  const matchers = subscriptions.map(matcherOf);
  return (log) =>
    subscriptions.filter(
      ({ subject }, at) => matchers[at]!(log) && mayConsume({ kind: 'client', subject }, log, rules),
    );
}

type LogAge = Pick<IndexedLog, 'createRevision' | 'createdMs'>;
type GroupAge = Pick<Group, 'createRevision' | 'record'>;

/** Whether a log was created after a group. A restore keeps the times, but not the revisions. */
export function isNewer(log: LogAge, { createRevision, record }: GroupAge): boolean {
  return log.createRevision > createRevision || (record.isRestored === true && log.createdMs > record.createdMs);
}

/** Whether all records of a log without a cursor wait for a group, and so count as its lag. */
export function isBacklog(log: LogAge, group: GroupAge, subscribers: readonly Subscription[]): boolean {
  return subscribers.some(({ isFromStart }) => isFromStart || isNewer(log, group));
}
