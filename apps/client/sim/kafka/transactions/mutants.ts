import type { Mutant } from '@commitlog/simulation/mutants';

/** A planted bug for each rule of the transaction coordinator. */
export const transactionMutants: readonly Mutant[] = [
  {
    name: 'producer-not-fenced',
    trap: 'a former producer adds to the transactions of its successor, or ends them',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: 'if (!isSame(claim, stored)) throw fenced(stored, claim);',
        replace: '',
      },
    ],
  },
  {
    name: 'init-keeps-the-transaction',
    trap: 'a new producer continues the open transaction of the former one',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: "isOpen(stored) ? decided(stored, 'abort') : stored",
        replace: 'stored',
      },
    ],
  },
  {
    name: 'init-before-the-markers',
    trap: 'a new producer starts while logs still have the transaction of the former one',
    patches: [
      {
        file: 'transaction-coordinator.ts',
        find: 'if (!(await this.#finished(id, untilMs))) throw busy(id);',
        replace: '',
      },
    ],
  },
  {
    name: 'previous-epoch-outlives-its-producer',
    trap: 'a zombie gets the epoch of the producer that has replaced it',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: 'previous: current, outcome',
        replace: 'previous: stored, outcome',
      },
    ],
  },
  {
    name: 'timeout-keeps-the-epoch',
    trap: 'a slow producer commits the second half of an aborted transaction',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: '...successorOf(stored, newProducerId), previous }',
        replace: 'previous }',
      },
    ],
  },
  {
    name: 'late-end',
    trap: 'a late request ends the next transaction (KAFKA-17754)',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: 'number !== undefined && number !== stored.number',
        replace: 'false',
      },
    ],
  },
  {
    name: 'repeated-end-refused',
    trap: 'a producer whose answer was lost is told that its commit has failed',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: 'if (stored.outcome === outcome) return stored;',
        replace: '',
      },
    ],
  },
  {
    name: 'operator-aborts-a-commit',
    isRare: true,
    trap: 'a decided transaction is aborted in the logs that lack its marker',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: '  if (!isOpen(stored)) throw notOpen(stored);\n',
        replace: '  if (stored.unfinished === undefined) throw notOpen(stored);\n',
      },
    ],
  },
  {
    name: 'next-transaction-before-the-markers',
    trap: 'the next `begin` aborts a committed transaction in a slow log',
    patches: [
      {
        file: 'transaction-coordinator.ts',
        find: 'if (isFinishing(stored)) return undefined;',
        replace: '',
      },
    ],
  },
  {
    name: 'later-logs-not-stored',
    trap: 'a log gets a `begin` but no final marker',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: 'if (all.size === stored.unfinished.logs.length) return stored;',
        replace: 'if (stored.unfinished.logs.length > 0) return stored;',
      },
    ],
  },
  {
    name: 'markers-before-the-decision',
    trap: 'a log commits a transaction that a successor aborts',
    patches: [
      {
        file: 'rounds/rounds.ts',
        find: '    const all = [...operations, ...ofIds];\n',
        replace: '    const all = [...operations, ...ofIds];\n    this.#with.onSettled([], ids);\n',
      },
    ],
  },
  {
    name: 'final-marker-not-retried',
    trap: 'a log that fails once keeps its transaction open',
    patches: [
      {
        file: 'transactions/markers.ts',
        find: 'if (refusal !== undefined) return refusal;',
        replace: "if (marker.kind !== 'begin') return 'written';",
      },
    ],
  },
  {
    name: 'abort-moves-cursors',
    trap: 'the cursors of an aborted transaction count',
    patches: [
      {
        file: 'transactions/transaction-rules.ts',
        find: "outcome === 'commit' ? stored.unfinished.groups : []",
        replace: 'stored.unfinished.groups',
      },
      {
        file: 'transactions/transaction-table.ts',
        find: "outcome === 'commit' && groups.length",
        replace: 'outcome !== undefined && groups.length',
      },
    ],
  },
  {
    name: 'cursors-before-the-decision',
    trap: 'a split write stores the cursors of a transaction that a successor aborts',
    patches: [{ file: 'rounds/rounds.ts', find: '[decisions, operations, ofIds]', replace: '[operations, ofIds]' }],
  },
  {
    name: 'cursors-cleared-too-early',
    trap: 'a split write loses the cursors of a committed transaction',
    patches: [{ file: 'rounds/rounds.ts', find: '[decisions, operations, ofIds]', replace: '[ofIds, operations]' }],
  },
  {
    name: 'cursors-not-cleared',
    trap: 'a successor moves the cursors again, over later commits',
    patches: [
      { file: 'rounds/rounds.ts', find: '[decisions, operations, ofIds]', replace: '[ofIds, decisions, operations]' },
    ],
  },
  {
    name: 'group-served-before-its-cursors',
    isRare: true,
    trap: "a successor answers with a part of a transaction's cursors",
    patches: [
      {
        file: 'rounds/rounds.ts',
        find: '    await this.#moveCursors(records);\n    return table',
        replace: '    return table',
      },
    ],
  },
  {
    name: 'pending-cursors-not-reported',
    trap: 'the next owner reads the input of a transaction that then commits',
    patches: [{ file: 'kafka/kafka-groups.ts', find: 'requiresStable ? group.pendingLogs : []', replace: '[]' }],
  },
  {
    name: 'pending-cursors-not-in-use',
    trap: 'a tool changes a group while a transaction has its offsets',
    patches: [{ file: 'kafka/kafka-groups.ts', find: 'if (group.pendingLogs.length > 0) {', replace: 'if (false) {' }],
  },
  {
    name: 'offsets-of-any-member',
    trap: 'a transaction commits the offsets of a member that the group has removed',
    patches: [
      {
        file: 'state/kafka-members.ts',
        find: "claim.generation < 0 && claim.memberId === '' && claim.instanceId === undefined",
        replace: 'true',
      },
    ],
  },
  {
    name: 'transactions-never-time-out',
    trap: 'the transaction of a dead producer blocks readers',
    patches: [
      {
        file: 'transaction-coordinator.ts',
        find: '      this.#watchDeadline(id, stored);\n',
        replace: '',
      },
    ],
  },
  {
    name: 'successor-ignores-transactions',
    trap: 'those that the former coordinator has begun stay open',
    patches: [{ file: 'rounds/rounds.ts', find: '[...inherited, ...ids]', replace: 'ids' }],
  },
  {
    name: 'successor-waits-for-a-request',
    trap: 'without clients, no node ends the open transactions',
    patches: [{ file: 'rounds/takeover.ts', find: 'if (!this.#isRunning) void this.#run();', replace: '' }],
  },
  {
    name: 'last-round-not-noticed',
    trap: 'a former coordinator opens a transaction that its successor never learns of',
    patches: [
      { file: 'rounds/takeover.ts', find: 'prefix: groupKeys.coordinator, from:', replace: "prefix: 'none', from:" },
    ],
  },
  {
    name: 'open-transaction-forgotten',
    trap: 'an id is displaced while logs wait for its markers',
    patches: [
      {
        file: 'transactions/transaction-table.ts',
        find: '    const bytes = transactionBytesOf(stored);\n    this.#unfinished.set',
        replace:
          '    addTo(this.#idle, stored.subject, id);\n    const bytes = transactionBytesOf(stored);\n    this.#unfinished.set',
      },
    ],
  },
];
