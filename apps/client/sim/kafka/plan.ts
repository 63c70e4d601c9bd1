import type { GroupCoordinator } from '@commitlog/groups';
import { SeededRandom } from '@commitlog/simulation';
import type { StoreViewPlan } from '../store-model.js';

type KafkaGroups = GroupCoordinator['kafka'];
export type Claim = Parameters<KafkaGroups['commit']>[1];
export type Commit = Parameters<KafkaGroups['commit']>[2][number];
export type Roster = NonNullable<Awaited<ReturnType<KafkaGroups['describe']>>>;

/** The name and the id of the topic whose partitions are the logs. */
export const topic = 'orders';
export const sessionTimeoutMs = 6000;
export const rebalanceTimeoutMs = 15_000;
/** How often the topic can get another partition. */
export const growths = 3;

/** The random choices of one seed: the group, and the faults. */
export interface Plan extends StoreViewPlan {
  readonly group: string;
  readonly members: number;
  /** The first members have instance ids. */
  readonly staticMembers: number;
  /** That of the members. With `mixed`, each process chooses one. */
  readonly protocol: 'classic' | 'consumer' | 'mixed';
  readonly assignor: 'uniform' | 'range';
  /** The ids of the logs, after all growths. */
  readonly logs: readonly string[];
  readonly isCooperative: boolean;
  /** Whether the clients know MEMBER_ID_REQUIRED. */
  readonly confirmsId: boolean;
  readonly hasMetadata: boolean;
  /** Whether a member of the SDK tries to join, too. */
  readonly hasNative: boolean;
  /** Maximum time between two polls of a program with the new protocol, during the faults. */
  readonly pollMsMax: number;
  /** Factor for the frequency of faults; 1 is the usual frequency. */
  readonly faultRate: number;
}

/** Rare states that the simulation must reach. */
export const states: readonly string[] = [
  'a commit was accepted while joins were collected',
  'a commit of a former member was refused',
  'a commit of an old generation was refused',
  'a static member was fenced',
  'a tool moved a cursor',
  'a cursor was deleted',
  'a member of the SDK had the logs',
  'a former coordinator was asked',
  'the coordinator was replaced during a rebalance',
  'the group expired',
  'a commit of an old epoch was refused',
  'a commit of the previous epoch was accepted',
  'an instance id was still in use',
  'members of both protocols had logs',
  'the topic grew after the restart of a static leader',
  'a slow member reported an outdated assignment',
  'a commit for the log of another member was ignored',
];

export function randomOf(seed: string): SeededRandom {
  return new SeededRandom(`kafka-groups ${seed}`);
}

export function drawPlan(seed: string): Plan {
  const random = randomOf(seed).fork('plan');
  const hasNative = random.chance(0.3);
  return {
    hasNative,
    group: hasNative ? 'workers' : 'connect-my sink/ü',
    members: random.pick([2, 3, 4]),
    staticMembers: random.pick([0, 1, 4]),
    logs: Array.from({ length: random.pick([1, 3, 6]) + growths }, (_, at) => `log${at}`),
    isCooperative: random.chance(0.5),
    confirmsId: random.chance(0.7),
    // A member of the SDK removes it.
    hasMetadata: !hasNative && random.chance(0.4),
    networkMsMax: random.pick([1, 5, 100]),
    lossRate: random.pick([0, 0.01, 0.05]),
    answerMsMax: random.pick([0, 10, 100]),
    lagMsMax: random.pick([0, 20, 1000]),
    faultRate: random.pick([0.3, 1, 2]),
    protocol: random.pick(['classic', 'classic', 'consumer', 'mixed'] as const),
    assignor: random.pick(['uniform', 'range'] as const),
    pollMsMax: random.pick([1000, 8000]),
  };
}

export function partitionsOf(logs: readonly string[]): readonly number[] {
  return logs.map((log) => Number(log.slice('log'.length)));
}

export function logsOf(topics: readonly { readonly partitions: readonly number[] }[]): readonly string[] {
  return topics.flatMap(({ partitions }) => partitions.map((at) => `log${at}`));
}

export function generationOf(member: Roster['members'][number], roster: Roster): number {
  return member.epoch ?? roster.generation;
}
