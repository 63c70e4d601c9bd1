import type { Group } from './group.js';
import type { StoredGroup } from './group-records.js';

const hourMs = 3_600_000;
/** As Kafka's `offsets.retention.minutes`. */
const idleMs = 7 * 24 * hourMs;
/** The time of a group's last use is stored with this precision. */
const precisionMs = hourMs;

/** Notes that a group has a Kafka client as a member, or gets a commit. */
export function noteUse(group: Group, wallMs: number): void {
  const { kafkaUsedMs = wallMs } = group.record;
  if (wallMs - kafkaUsedMs >= precisionMs) group.record = { ...group.record, kafkaUsedMs: wallMs };
}

/** Whether only Kafka clients have used a group, and it has had no member or commit for a week. */
export function isIdleKafkaGroup({ kafkaUsedMs }: StoredGroup, wallMs: number): boolean {
  return kafkaUsedMs !== undefined && wallMs - kafkaUsedMs > idleMs + precisionMs;
}
