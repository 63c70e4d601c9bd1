import type { Mutant } from '@commitlog/simulation/mutants';

const [members, holdings] = ['state/assigned-members.ts', 'state/kafka-holdings.ts'];

/** The planted bugs for `group.protocol=consumer`, and for the change between the protocols. */
export const assignedMutants: readonly Mutant[] = [
  {
    name: 'granted-while-owned',
    trap: 'a member gets a partition that another one still reads',
    patches: [{ file: holdings, find: 'wanted.filter(({ key }) => !this.#owners.has(key))', replace: 'wanted' }],
  },
  {
    name: 'released-without-a-report',
    trap: 'a revoked partition is free although its owner still names it',
    patches: [{ file: holdings, find: '!owns(partitions.get(key)!)', replace: 'true' }],
  },
  {
    name: 'silence-releases',
    trap: 'a heartbeat that leaves out the partitions counts as their release',
    patches: [{ file: holdings, find: 'return () => true;', replace: 'return () => false;' }],
  },
  {
    name: 'epoch-not-checked-in-commits',
    trap: 'a late commit of a former owner overwrites the progress of the next one',
    patches: [{ file: members, find: 'if (epoch === member.epoch && !isAway(member)) return;', replace: 'return;' }],
  },
  {
    name: 'crossing-commit-refused',
    trap: 'a commit fails because a heartbeat has just raised the epoch',
    patches: [{ file: members, find: '!isDoubtful', replace: 'false' }],
  },
  {
    name: 'commit-between-owners-stored',
    trap: 'a late commit counts for a partition that the member has released',
    patches: [{ file: members, find: 'unread.has(log)', replace: 'true' }],
  },
  {
    name: 'foreign-commit-stored',
    trap: 'a program that commits all offsets that it knows undoes the progress of other members',
    patches: [{ file: members, find: 'owner === member', replace: 'true' }],
  },
  {
    name: 'foreign-commit-refused',
    trap: 'a program that commits all offsets that it knows fails when its epoch rises',
    patches: [
      {
        file: members,
        find: 'unread.size > 0',
        replace: 'logs.some((log) => this.#holdings.ownerOfLog(log) !== member)',
      },
    ],
  },
  {
    name: 'revocation-ignores-the-report',
    trap: 'the group waits for a partition that a slow member has never taken',
    patches: [{ file: holdings, find: 'this.release(member, reads);\n    return true;', replace: 'return true;' }],
  },
  {
    name: 'report-after-a-lost-answer-ignored',
    isRare: true,
    trap: 'the group waits for a report that librdkafka has sent with its previous epoch',
    patches: [{ file: members, find: 'this.#holdings.release(member, owns)', replace: 'false' }],
  },
  {
    name: 'lost-answer-fences',
    trap: 'a member loses its partitions because it has missed one answer',
    patches: [{ file: members, find: ' && epoch !== known!.previousEpoch', replace: '' }],
  },
  {
    name: 'steps-not-stored',
    trap: 'a successor does not know the epochs and partitions of the members',
    patches: [
      {
        file: members,
        find: '    member.granted = this.#holdings.takeGranted(member);\n    this.#isChanged = true;',
        replace: '    member.granted = this.#holdings.takeGranted(member);',
      },
    ],
  },
  {
    name: 'successor-forgets-revocations',
    trap: 'a successor gives away the partitions that members are still giving up',
    patches: [{ file: holdings, find: 'of [...partitions, ...revoked])', replace: 'of partitions)' }],
  },
  {
    name: 'revocation-without-timeout',
    trap: 'a member that never gives a partition up keeps it from the others',
    patches: [{ file: members, find: 'askedMs + patienceMs', replace: 'Number.POSITIVE_INFINITY' }],
  },
  {
    name: 'static-member-leaves',
    trap: 'the restart of a static member moves partitions',
    patches: [
      {
        file: members,
        find: 'epoch === memberEpochs.away && member.profile.instanceId !== undefined',
        replace: 'false',
      },
    ],
  },
  {
    name: 'instance-taken-while-in-use',
    trap: 'a second process takes the partitions of a static member that is running',
    patches: [{ file: 'state/member-table.ts', find: 'former === undefined || isAway(former)', replace: 'true' }],
  },
  {
    name: 'classic-owners-not-awaited',
    trap: 'the first member with the new protocol gets the partitions of classic members',
    patches: [{ file: members, find: 'isShared || holdings !== undefined', replace: 'true' }],
  },
  {
    name: 'classic-shares-forgotten',
    trap: 'the partitions of a stable classic group count as free when its protocol changes',
    patches: [{ file: members, find: 'share?.partitions ?? []', replace: '[]' }],
  },
  {
    name: 'classic-members-not-told',
    trap: 'a classic member never learns that it has partitions to give up or to get',
    patches: [{ file: members, find: '!this.#holdings.shouldJoin(member)', replace: 'true' }],
  },
  {
    name: 'never-classic-again',
    trap: 'after a rollback, the assignor of the classic members stays unused',
    patches: [{ file: 'state/kafka-members.ts', find: 'present.hasOnlyClassic', replace: 'false' }],
  },
  {
    name: 'assigned-joins-native-members',
    isRare: true,
    trap: 'a client with the new protocol joins while a member of the SDK has the logs',
    patches: [{ file: 'kafka/kafka-groups.ts', find: 'if (isJoin) admitMember', replace: 'if (false) admitMember' }],
  },
];
