import type { KeyValue } from '@commitlog/kv';
import type { Clock, Logger } from '@commitlog/runtime';
import type { Rounds } from '../rounds/rounds.js';
import type { Group } from '../state/group.js';
import { decodeGroup, decodeRoster, parseGroupKey, type StoredGroup } from '../state/group-records.js';

const hourMs = 3_600_000;
/** As Kafka's `offsets.retention.minutes`. */
const retentionMs = 7 * 24 * hourMs;
/** The time of a group's last use is stored with this precision. */
const precisionMs = hourMs;

export interface KafkaExpiryComponents {
  readonly rounds: Rounds;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isLeading: () => boolean;
}

/** Notes that a group has a Kafka client as a member, or gets a commit. */
export function noteUse(group: Group, wallMs: number): void {
  const { kafkaUsedMs = wallMs } = group.record;
  if (wallMs - kafkaUsedMs >= precisionMs) group.record = { ...group.record, kafkaUsedMs: wallMs };
}

/**
 * Deletes groups that only Kafka clients have used, after seven days without members or commits.
 * Many of Kafka's tools use a random name for each run.
 */
export async function expireKafkaGroups(
  entries: readonly KeyValue[],
  { rounds, clock, logger, isLeading }: KafkaExpiryComponents,
): Promise<void> {
  const isOld = ({ kafkaUsedMs }: StoredGroup): boolean =>
    kafkaUsedMs !== undefined && clock.wallMs() - kafkaUsedMs > retentionMs + precisionMs;
  // Includes groups with members. If all died with the last coordinator, no request loads them.
  const names = entries.flatMap((entry) => {
    const { kind, group } = parseGroupKey(entry.key);
    if (kind === 'group') return isOld(decodeGroup(entry)) ? group : [];
    return kind === 'roster' && decodeRoster(entry).members.length > 0 ? group : [];
  });
  if (names.length === 0 || !isLeading()) return;
  const deleted = await rounds.run({
    groups: names,
    isCreating: false,
    change: (find) => {
      const groups = names.flatMap((name) => find(name) ?? []);
      for (const group of groups)
        if (!group.kafka.isIdle || group.pendingLogs.length > 0) noteUse(group, clock.wallMs());
      const old = groups.filter(({ record }) => isOld(record));
      for (const group of old) group.delete();
      return () => old;
    },
  });
  for (const { name } of deleted) logger.info({ group: name }, 'deleted a consumer group after 7 days without use');
}
