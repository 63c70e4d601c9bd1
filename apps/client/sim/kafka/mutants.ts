import type { Mutant } from '@commitlog/simulation/mutants';
import { assignedMutants } from './assigned-mutants.js';
import { transactionMutants } from './transactions/mutants.js';

/** A planted bug for each rule. The patches name files of `packages/groups/src`. */
export const mutants: readonly Mutant[] = [
  {
    name: 'commit-of-any-member',
    trap: 'a commit is accepted from a client that the group has removed or replaced',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: "    this.requireGeneration(claim, nowMs);\n    if (this.#phase === 'assigning')",
        replace:
          "    if (claim.generation < 0 || claim.generation === this.#generation) return;\n    this.requireGeneration(claim, nowMs);\n    if (this.#phase === 'assigning')",
      },
    ],
  },
  {
    name: 'generation-not-checked',
    isRare: true,
    trap: 'a member of an earlier generation overwrites the progress of the next owner',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: 'claim.generation !== generation',
        replace: 'claim.generation < 0',
      },
    ],
  },
  {
    name: 'instance-not-fenced',
    trap: 'the former process of a static member continues',
    patches: [{ file: 'state/classic-members.ts', find: 'if (member.id !== memberId) throw fenced();', replace: '' }],
  },
  {
    name: 'tool-commits-into-a-running-group',
    trap: 'a commit without a generation does not need an empty group',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: 'claim.generation < 0 && this.#members.size === 0',
        replace: 'claim.generation < 0',
      },
    ],
  },
  {
    name: 'commit-before-the-assignment',
    isRare: true,
    trap: 'a member commits in a generation that has no assignment yet',
    patches: [
      { file: 'state/classic-members.ts', find: "if (this.#phase === 'assigning') throw rebalancing();", replace: '' },
    ],
  },
  {
    name: 'commit-refused-while-joining',
    trap: 'members cannot save their work before a rebalance',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: "if (this.#phase === 'assigning') throw rebalancing();",
        replace: "if (this.#phase !== 'stable') throw rebalancing();",
      },
    ],
  },
  {
    name: 'assignments-not-stored',
    trap: 'a sync is answered although a successor would not know its assignment',
    patches: [
      { file: 'state/classic-members.ts', find: "this.#enter('stable', nowMs);", replace: "this.#phase = 'stable';" },
    ],
  },
  {
    name: 'replacement-not-stored',
    trap: 'a successor accepts the former process of a static member',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: '    this.#members.set(id, member);\n    this.#isChanged = true;',
        replace: '    this.#members.set(id, member);',
      },
    ],
  },
  {
    name: 'successor-without-sessions',
    trap: 'an election of the coordinator rebalances every group',
    patches: [
      { file: 'state/classic-members.ts', find: 'this.#add(member, nowMs);', replace: 'this.#add(member, 0);' },
    ],
  },
  {
    name: 'waiting-members-expire',
    trap: 'a member that waits for a slow one loses its place',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: 'for (const member of this.#absent()) if (sessionEndOf',
        replace: 'for (const member of [...this.#members.values()]) if (sessionEndOf',
      },
    ],
  },
  {
    name: 'static-restart-rebalances',
    trap: 'the restart of a static member moves partitions',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: 'return isFullyShared(this.roster, this.#topics) && isSame(',
        replace: 'return false && isSame(',
      },
    ],
  },
  {
    name: 'growth-unnoticed',
    trap: 'after the restart of a static leader, new partitions get no reader',
    patches: [{ file: 'state/classic-members.ts', find: 'this.#checkTopics(nowMs);', replace: '{}' }],
  },
  {
    name: 'restart-ends-a-cooperative-rebalance',
    isRare: true,
    trap: 'the partitions that a static member gave up just before its restart get no reader',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: 'return isFullyShared(this.roster, this.#topics)',
        replace: "return this.#phase === 'stable'",
      },
    ],
  },
  {
    name: 'joins-without-timeout',
    trap: 'a member that never joins holds up the group',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: 'const isLate = this.#phaseEndMs() <= nowMs;',
        replace: 'const isLate = false;',
      },
    ],
  },
  {
    name: 'syncs-without-timeout',
    trap: 'a leader that never assigns holds up the group',
    patches: [
      {
        file: 'state/classic-members.ts',
        find: "this.#phase === 'assigning' && this.#phaseEndMs() <= nowMs",
        replace: 'false',
      },
    ],
  },
  {
    name: 'sessions-end-only-with-requests',
    trap: 'the last member of a group never expires',
    patches: [
      {
        file: 'kafka/kafka-groups.ts',
        find: 'else this.#run(name, { change: () => {} }).catch(() => {});',
        replace: '',
      },
    ],
  },
  {
    name: 'any-node-coordinates',
    trap: 'a client that asks the former coordinator makes it take the groups from its successor',
    patches: [{ file: 'kafka/kafka-groups.ts', find: 'if (!isLeading()) throw notCoordinator();', replace: '' }],
  },
  {
    name: 'rewind-in-the-same-epoch',
    trap: 'a lower commit is lost, because the highest cursor of an epoch counts',
    patches: [
      {
        file: 'state/group.ts',
        find: '{ ...repeatingCursor(stored, cursor), metadata }',
        replace: '{ ...stored, cursor, metadata }',
      },
    ],
  },
  {
    name: 'deleted-cursor-returns',
    trap: 'a new cursor has the epoch of a deleted one, whose latest position still counts',
    patches: [
      {
        file: 'state/group.ts',
        find: 'firstEpoch: Math.max(stored.epoch + 1, this.record.firstEpoch ?? 0)',
        replace: 'firstEpoch: 0',
      },
    ],
  },
  {
    name: 'metadata-not-stored',
    trap: 'the metadata of a commit is lost if the offset rises',
    patches: [{ file: 'state/group.ts', find: 'metadata !== stored.metadata || ', replace: '' }],
  },
  {
    name: 'offsets-not-confirmed',
    trap: 'a former coordinator answers with old offsets',
    patches: [
      {
        file: 'rounds/rounds.ts',
        find: 'if (all.length === 0) await this.#fence.confirm();',
        replace: '',
      },
    ],
  },
  {
    name: 'names-not-escaped',
    trap: 'a slash in the name of a group hides its cursors',
    patches: [
      { file: 'state/group-records.ts', find: 'return group.replace(', replace: 'return group || group.replace(' },
    ],
  },
  {
    name: 'kafka-joins-native-members',
    trap: 'a Kafka client joins while a member of the SDK has the logs',
    patches: [
      {
        file: 'kafka/kafka-groups.ts',
        find: 'admitMember(group, nowMs);\n        group.kafka.join(',
        replace: 'group.kafka.join(',
      },
    ],
  },
  {
    name: 'native-joins-kafka-members',
    trap: 'a member of the SDK gets logs that Kafka clients have',
    patches: [
      {
        file: 'coordinator.ts',
        find: '(group !== undefined) requireNoKafkaMembers',
        replace: '(false) requireNoKafkaMembers',
      },
    ],
  },
  {
    name: 'groups-never-expire',
    trap: 'groups with random names fill the store',
    patches: [{ file: 'kafka/kafka-expiry.ts', find: 'for (const group of old) group.delete();', replace: '' }],
  },
  {
    name: 'commits-do-not-count-as-use',
    trap: 'a group without members expires although it gets commits',
    patches: [{ file: 'kafka/kafka-groups.ts', find: 'noteUse(group, this.#with.clock.wallMs());', replace: '' }],
  },
  {
    name: 'native-groups-expire',
    trap: 'a group expires although the SDK has used it',
    patches: [
      { file: 'state/group.ts', find: '    this.#preventExpiry();\n    const member', replace: '    const member' },
    ],
  },
  ...assignedMutants,
  ...transactionMutants,
];
