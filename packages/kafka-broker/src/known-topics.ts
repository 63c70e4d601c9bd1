/* Assignments reveal topics. A client may see only those that Metadata shows it. */
import type { Roster } from '@commitlog/groups';
import { KafkaError } from '@commitlog/kafka';
import type { KafkaClient } from './client.js';

/**
 * Leaves out the names that Metadata would deny the client.
 *
 * @throws KafkaError `COORDINATOR_NOT_AVAILABLE` if the catalog cannot answer
 */
export async function withoutDenied(names: readonly string[], { topics }: KafkaClient): Promise<readonly string[]> {
  const denied = new Set<string>();
  for (const [name, found] of await topics.findEach(names)) {
    if (!(found instanceof KafkaError)) continue;
    if (found.code === 'TOPIC_AUTHORIZATION_FAILED') denied.add(name);
    if (found.code === 'NOT_LEADER_OR_FOLLOWER') throw new KafkaError('COORDINATOR_NOT_AVAILABLE', found.message);
  }
  return names.filter((name) => !denied.has(name));
}

/** @throws KafkaError `TOPIC_AUTHORIZATION_FAILED` if Metadata would deny the client one of them */
export async function requireKnown(names: readonly string[], client: KafkaClient): Promise<void> {
  if ((await withoutDenied(names, client)).length === names.length) return;
  throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', 'the group reads a topic for which this client has no permission');
}

/** The topics whose existence the description of a group shows. A classic group has none. */
export function topicsRevealedBy({ members }: Roster): readonly string[] {
  return members.flatMap(({ profile: { matched = [] }, holdings = [], target = [] }) => [
    ...matched,
    ...[...holdings, ...target].map(({ topic }) => topic),
  ]);
}
