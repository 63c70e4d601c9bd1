import { assign } from './assignment.js';
import { type Partition, partitionOf, type Topic } from './kafka-holdings.js';
import type { Assignor, KafkaMember, Profile } from './kafka-protocol.js';

type Subscriber = Pick<KafkaMember, 'id' | 'profile'>;

/** The names of the topics that a member reads. One may appear twice. */
export function topicsOf({ topics, matched = [] }: Profile): readonly string[] {
  return [...topics, ...matched];
}

/**
 * Decides which partitions each member should have, with the assignor that most of them ask for.
 *
 * @param topics all that the members read, by their names
 * @param ownerOf the id of the member that has the partition with a key, or is about to get it
 */
export function planOf<Member extends Subscriber>(
  members: readonly Member[],
  topics: ReadonlyMap<string, Topic | undefined>,
  ownerOf: (key: string) => string | undefined,
): { readonly assignor: Assignor; readonly targets: ReadonlyMap<Member, readonly Partition[]> } {
  const votesFor = (name: Assignor): number => members.filter(({ profile }) => profile.assignor === name).length;
  const assignor = votesFor('range') > votesFor('uniform') ? 'range' : 'uniform';
  const byTopic = Array.from(topics, ([name, topic]) =>
    Array.from({ length: topic?.partitions ?? 0 }, (_, index) => partitionOf(name, topic!.id, index)),
  );
  const owners = assignor === 'range' ? inRanges(members, byTopic) : uniformly(members, byTopic.flat(), ownerOf);
  const targets = new Map(members.map(({ id }) => [id, [] as Partition[]]));
  for (const partition of byTopic.flat()) targets.get(owners.get(partition.key)!)!.push(partition);
  return { assignor, targets: new Map(members.map((member) => [member, targets.get(member.id)!])) };
}

/** As for the SDK's members: evenly over all topics, and with few moves. */
function uniformly(
  members: readonly Subscriber[],
  partitions: readonly Partition[],
  ownerOf: (key: string) => string | undefined,
): ReadonlyMap<string, string> {
  const topics = new Map(partitions.map(({ key, topic }) => [key, topic]));
  const candidates = members.map(({ id, profile }) => {
    const names = new Set(topicsOf(profile));
    return { id, logs: { has: (key: string) => names.has(topics.get(key)!) } };
  });
  return assign({ logs: topics.keys(), candidates, ownerOf, canMove: true });
}

/**
 * Cuts each topic into one range for each of its readers. So topics with the same readers and the
 * same number of partitions have equal keys at the same member.
 */
function inRanges(
  members: readonly Subscriber[],
  byTopic: readonly (readonly Partition[])[],
): ReadonlyMap<string, string> {
  // A static member keeps its place in the order through a restart.
  const nameOf = ({ id, profile }: Subscriber): string => profile.instanceId ?? id;
  const readers = new Map<string, string[]>();
  for (const { id, profile } of members.toSorted((one, other) => (nameOf(one) < nameOf(other) ? -1 : 1))) {
    for (const name of new Set(topicsOf(profile))) {
      if (!readers.has(name)) readers.set(name, []);
      readers.get(name)!.push(id);
    }
  }
  return new Map(
    byTopic.flatMap((partitions) =>
      partitions.map(({ key, topic, index }) => {
        const ids = readers.get(topic)!;
        return [key, ids[Math.floor((index * Math.min(ids.length, partitions.length)) / partitions.length)]!] as const;
      }),
    ),
  );
}
