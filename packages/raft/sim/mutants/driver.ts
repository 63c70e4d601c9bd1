import type { Mutant } from './mutant.js';

/**
 * Planted bugs in the driver: results for callers, the order of writes, and snapshots for the state
 * machine.
 */
export const driver: readonly Mutant[] = [
  {
    name: 'told-unknown-of-committed',
    trap: 'a caller is told "unknown" although the result is known',
    isDriven: true,
    patches: [
      {
        file: 'driver/proposals.ts',
        find: "if (found === term) settle({ kind: 'committed', index, term });",
        replace: "if (found === term) settle({ kind: 'unknown', reason: 'x' });",
      },
    ],
  },
  {
    name: 'told-unknown-of-overwritten',
    trap: 'a caller is told "unknown" although another entry is committed',
    isRare: true,
    isDriven: true,
    patches: [
      {
        file: 'driver/proposals.ts',
        find: 'else settle(this.#overwritten);',
        replace: "else settle({ kind: 'unknown', reason: 'x' });",
      },
    ],
  },
  {
    name: 'told-committed-of-replaced',
    trap: 'a snapshot replaces the entries of proposals, whose callers are told "committed"',
    isRare: true,
    isDriven: true,
    patches: [
      {
        file: 'driver/proposals.ts',
        find: "settle({ kind: 'unknown', reason: 'a snapshot took the place of these entries' });",
        replace: "settle({ kind: 'committed', index, term });",
      },
    ],
  },
  {
    name: 'refused-proposal-overtaken',
    trap: 'a proposal is accepted although an earlier one of the same turn was refused',
    isDriven: true,
    patches: [
      {
        file: 'driver/batch.ts',
        find: '        this.#place(waiting.slice(at), effects);\n        return;',
        replace:
          '        this.#place([proposal], effects);\n        this.#proposeOneByOne(waiting, at + 1);\n        return;',
      },
    ],
  },
  {
    name: 'single-proposal-overtaken',
    trap: 'proposals that are repeated one by one follow later requests of callbacks',
    isRare: true,
    isDriven: true,
    patches: [{ file: 'driver/steps.ts', find: 'this.#waiting.unshift({', replace: 'this.#waiting.push({' }],
  },
  {
    name: 'refusal-ends-with-its-batch',
    trap: 'after a change of members, a proposal is accepted although an earlier one was refused',
    isRare: true,
    isDriven: true,
    patches: [
      {
        file: 'driver/batch.ts',
        find: 'if (isOverloaded(effects)) this.#refusal = effects;\n',
        replace: '\n',
      },
    ],
  },
  {
    name: 'read-before-applied',
    trap: 'a read is answered before the state machine has applied the entries before it',
    isDriven: true,
    patches: [
      {
        file: 'driver/readings.ts',
        find: 'if (applied >= index) reading.resolve(index);',
        replace: 'if (applied >= index - 1) reading.resolve(index);',
      },
    ],
  },
  {
    name: 'refused-snapshot-drops-writes',
    trap: 'a snapshot that finds no disk space cancels the writes after it',
    isDriven: true,
    isRare: true,
    patches: [{ file: 'driver/writer.ts', find: 'this.#queue = [...rest, ...this.#queue];', replace: 'void rest;' }],
  },
  {
    name: 'refused-snapshot-reorders-writes',
    trap: 'after a snapshot that finds no disk space, writes are reordered',
    isDriven: true,
    isRare: true,
    patches: [
      {
        file: 'driver/writer.ts',
        find: 'this.#queue = [...rest, ...this.#queue];',
        replace: 'this.#queue = [...this.#queue, ...rest];',
      },
    ],
  },
  {
    name: 'refused-snapshot-repeats-writes',
    trap: 'after a snapshot that finds no disk space, writes are done twice',
    isDriven: true,
    isRare: true,
    patches: [
      {
        file: 'driver/writer.ts',
        find: 'this.#queue = [...rest, ...this.#queue];',
        replace: 'this.#queue = [...rest, ...rest, ...this.#queue];',
      },
    ],
  },
  {
    name: 'said-before-written',
    trap: 'messages that depend on a write are sent before it is on disk',
    isDriven: true,
    patches: [
      {
        file: 'driver/writer.ts',
        find: '      if (operations.length > 0) await this.#storage.write(operations);',
        replace:
          '      for (const { thenSend } of group) for (const message of thenSend) this.#events.send(message);\n      if (operations.length > 0) await this.#storage.write(operations);',
      },
    ],
  },
  {
    name: 'snapshot-joins-older',
    trap: 'a request for a snapshot returns an earlier one, which lacks applied entries',
    isDriven: true,
    patches: [
      {
        file: 'driver/snapshots.ts',
        find: 'if (this.#taking.index === null || this.#taking.index >= applied) return this.#taking.promise;',
        replace: 'if (applied >= 0) return this.#taking.promise;',
      },
    ],
  },
  {
    name: 'snapshot-of-another-configuration',
    trap: 'a snapshot carries the newest configuration, not the one at its index',
    isDriven: true,
    patches: [
      {
        file: 'driver/snapshots.ts',
        find: 'const placed = core.configurationAt(index);',
        replace: 'const placed = core.configuration;',
      },
    ],
  },
  {
    name: 'transfer-always-done',
    trap: 'a transfer that has failed is reported as done',
    isDriven: true,
    patches: [
      {
        file: 'driver/transfers.ts',
        find: 'for (const { resolve } of ended) resolve(isDone);',
        replace: 'for (const { resolve } of ended) resolve(isDone || true);',
      },
    ],
  },
  {
    name: 'space-asked-for-once',
    trap: 'a full disk is checked for space only once',
    isDriven: true,
    patches: [
      {
        file: 'driver/space.ts',
        find: 'this.#events.checked(hasSpace, isIdle);\n      this.#arm(isIdle);',
        replace: 'this.#events.checked(hasSpace, isIdle);',
      },
    ],
  },
  {
    name: 'stop-leaves-machine',
    trap: 'a member counts as stopped while its state machine still applies an entry',
    isDriven: true,
    isRare: true,
    patches: [
      {
        file: 'driver/group.ts',
        find: 'await Promise.all([this.#writer.stop(), this.#applier.stop()]);',
        replace: 'await this.#writer.stop();',
      },
    ],
  },
  {
    name: 'unreadable-snapshot-kept',
    trap: 'an unreadable snapshot is not replaced',
    isDriven: true,
    isRare: true,
    patches: [
      {
        file: 'driver/snapshots.ts',
        find: 'if (machine.snapshot !== undefined) this.take()',
        replace: 'if (machine.snapshot === undefined) this.take()',
      },
    ],
  },
  {
    name: 'restore-behind-commit',
    trap: 'entries are applied although a snapshot that replaces them has to be restored first',
    isDriven: true,
    isRare: true,
    patches: [
      {
        file: 'driver/applier.ts',
        find: 'if (this.#restores.length > 0) await this.#restoreNext();\n        else await',
        replace:
          'if (this.#restores.some((each) => each.write <= this.#persisted)) await this.#restoreNext();\n        else await',
      },
      {
        file: 'driver/applier.ts',
        find: '    if (this.#restores.length > 0) return;\n    const data',
        replace: '    const data',
      },
    ],
  },
  {
    name: 'restore-before-written',
    trap: 'a snapshot is restored before it is on disk',
    isDriven: true,
    patches: [
      {
        file: 'driver/applier.ts',
        find: 'this.#restores.findLast((each) => each.write <= this.#persisted);',
        replace: 'this.#restores.findLast((each) => each.write > 0);',
      },
    ],
  },
  {
    name: 'failed-write-keeps-queue',
    trap: 'writes after a failed one are still written',
    isDriven: true,
    isRare: true,
    patches: [
      {
        file: 'driver/writer.ts',
        find: 'const dropped = [...failed, ...this.#queue];\n    this.#queue = [];',
        replace: 'const dropped = [...failed];',
      },
    ],
  },
  {
    name: 'overtaken-snapshot-written',
    trap: 'a snapshot is written although a newer one was installed while it was encoded',
    isDriven: true,
    isRare: true,
    patches: [
      { file: 'driver/snapshots.ts', find: 'if (term === undefined) {', replace: 'if (index < 0 || term! < 0) {' },
      { file: 'driver/snapshots.ts', find: '      term,\n', replace: '      term: term!,\n' },
    ],
  },
  {
    name: 'denied-when-deposed',
    trap: 'a caller is told "not applied" as soon as another member leads',
    isDriven: true,
    isRare: true,
    patches: [
      {
        file: 'driver/proposals.ts',
        find: 'const isOver = ({ term }: Placed): boolean => term < committedTerm;',
        replace: 'const isOver = ({ term }: Placed): boolean => term < this.#core.term;',
      },
      {
        file: 'driver/proposals.ts',
        find: 'if (committedTerm <= this.#committedTerm) return;',
        replace: 'if (this.#placed.length === 0) return;',
      },
    ],
  },
  {
    name: 'removed-member-waits',
    trap: 'a proposal of a member that was removed is never answered',
    isDriven: true,
    isRare: true,
    patches: [
      {
        file: 'driver/proposals.ts',
        find: 'if (this.#placed.length === 0 || !this.#core.isRemoved) return;',
        replace: 'if (this.#placed.length >= 0) return;',
      },
      // Otherwise the leader refuses the proposals that would wait.
      {
        file: 'core/propose.ts',
        find: "if (!isVoter(raft.configuration, raft.self)) return 'transferring';",
        replace: '',
      },
    ],
  },
];
