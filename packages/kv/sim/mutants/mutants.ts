import type { Mutant } from '@commitlog/simulation/mutants';

/** Planted bugs in a store. Their patches name files below `packages`. */
export const mutants: readonly Mutant[] = [
  {
    name: 'retry-applied-twice',
    trap: 'a write that is repeated after it took effect takes effect again',
    patches: [
      {
        file: 'kv/src/state/session-table.ts',
        find: 'return session.answers.find((kept) => kept.sequence === sequence)?.answer;',
        replace: 'return undefined;',
      },
    ],
  },
  {
    name: 'retry-applied-twice-after-a-snapshot',
    trap: 'a snapshot has the sessions, but not the answers to their writes',
    patches: [
      {
        file: 'kv/src/state/snapshot-codec.ts',
        find: 'for (const value of [id, session.ttlMs, session.usedMs, session.firstOpen, session.answers.length])\n      writer.number(value);\n    for (const kept of session.answers) {\n      writeAnswer(writer, kept);\n      if (writer.length >= blockBytes) yield writer.view();\n    }',
        replace: 'for (const value of [id, session.ttlMs, session.usedMs, session.firstOpen, 0]) writer.number(value);',
      },
    ],
  },
  {
    name: 'sessions-missing-from-the-snapshot',
    trap: 'after a snapshot, clients are told that their sessions have expired',
    patches: [
      { file: 'kv/src/state/kv-state.ts', find: 'sessions: this.#sessions.copy(),', replace: 'sessions: newTree(),' },
    ],
  },
  {
    name: 'expired-session-guessed',
    trap: 'a write of a forgotten session is executed, because it looks new',
    patches: [
      {
        file: 'kv/src/state/session-table.ts',
        find: "if (session === undefined || isExpired(session, nowMs)) return refused('session-expired');",
        replace:
          'if (session === undefined || isExpired(session, nowMs)) { this.add(id, { ttlMs: 1500, usedMs: nowMs, firstOpen: 1, answers: [] }); return undefined; }',
      },
    ],
  },
  {
    name: 'sessions-expire-by-the-local-clock',
    trap: 'each member compares sessions with its own clock, so that the replicas differ',
    patches: [
      {
        file: 'kv/src/command-batch.ts',
        find: 'export function applyBatch(state: KvState, batch: Buffer): Answer[] {',
        replace: 'export function applyBatch(state: KvState, batch: Buffer, localMs: number): Answer[] {',
      },
      {
        file: 'kv/src/command-batch.ts',
        find: 'const timeMs = appendTimeOf(batch);',
        replace: 'const timeMs = localMs;',
      },
      {
        file: 'kv/src/kv-machine.ts',
        find: 'applyBatch(this.#state, batch)',
        replace: 'applyBatch(this.#state, batch, this.#with.clock.wallMs())',
      },
    ],
  },
  {
    name: 'answers-forgotten-in-flight',
    trap: 'the store forgets the answers to all writes but the last, though earlier ones are open',
    patches: [
      {
        file: 'kv/src/state/session-table.ts',
        find: 'const firstOpen = Math.max(before.firstOpen, given);',
        replace: 'const firstOpen = Math.max(before.firstOpen, given, sequence);',
      },
    ],
  },
  {
    name: 'unknown-reported-as-refused',
    trap: 'a write whose outcome is unknown is reported as not written',
    patches: [
      {
        file: 'kv/src/writes.ts',
        find: "return new KvError('unknown', message);",
        replace: "return new KvError('unavailable', message);",
      },
    ],
  },
  {
    name: 'stale-read-after-a-partition',
    trap: 'a leader that was replaced answers reads without asking a quorum',
    patches: [
      {
        file: 'kv/src/kv-store.ts',
        find: "if (consistency === 'linearizable') await untilAborted(this.#confirm(), signal);",
        replace:
          "if (consistency === 'linearizable') { if (!this.#group.isLeader) await untilAborted(this.#confirm(), signal); }",
      },
    ],
  },
  {
    name: 'read-joins-an-earlier-confirmation',
    trap: 'a read shares a confirmation that began before it, and misses writes in between',
    patches: [
      {
        file: 'kv/src/kv-store.ts',
        find: 'this.#confirmation = undefined;\n      return this.#group.read().catch(',
        replace: 'return this.#group.read().finally(() => { this.#confirmation = undefined; }).catch(',
      },
    ],
  },
  {
    name: 'transaction-split',
    trap: 'each operation of a transaction has a revision of its own',
    patches: [
      {
        file: 'kv/src/state/kv-state.ts',
        find: 'const results = operations.map((operation) => this.#execute(operation, this.#revision + 1, events));\n    this.#changed(events, moment.timeMs);',
        replace:
          'const results = operations.map((operation) => { const own: StateEvent[] = []; const result = this.#execute(operation, this.#revision + 1, own); this.#changed(own, moment.timeMs); return result; });',
      },
    ],
  },
  {
    name: 'condition-on-a-missing-key-holds',
    trap: 'a condition on the revision of a key is not checked if the key does not exist',
    patches: [
      {
        file: 'kv/src/state/kv-state.ts',
        find: 'return (found?.modRevision ?? 0) === condition.modRevision;',
        replace: 'return found === undefined || found.modRevision === condition.modRevision;',
      },
    ],
  },
  {
    name: 'creation-forgotten',
    trap: 'a change of a key counts as its creation',
    patches: [
      {
        file: 'kv/src/state/key-table.ts',
        find: 'createRevision: before.createRevision, modRevision',
        replace: 'createRevision: revision, modRevision',
      },
    ],
  },
  {
    name: 'watch-loses-an-event-at-a-leader-change',
    trap: 'when the leader changes, a watch starts again from the present revision',
    patches: [
      {
        file: 'kv/src/kv-store.ts',
        find: 'if (this.#revision.value < next) await this.#revision.reached(next, signal);',
        replace:
          'const leader = this.#group.leader; await this.#revision.reached(next, signal); if (leader !== this.#group.leader) next = this.#machine.state.revision;',
      },
    ],
  },
  {
    name: 'compacted-watch-continues',
    trap: 'a watch that starts before the history begins with the first change that is left',
    patches: [
      {
        file: 'kv/src/kv-store.ts',
        find: 'if (events === undefined) {',
        replace: 'if (events === undefined) { next = history.first - 1; continue;',
      },
    ],
  },
  {
    name: 'history-survives-a-snapshot',
    trap: 'a member that installs a snapshot keeps its history, which has a gap then',
    patches: [
      {
        file: 'kv/src/state/history.ts',
        find: 'this.#next = revision + 1;',
        replace: 'this.#next = 1;',
      },
    ],
  },
  {
    name: 'lease-ended-by-a-followers-clock',
    trap: 'a new leader uses the times that it counted as a follower, which knows no renewals',
    patches: [
      { file: 'kv/src/lease-keeper.ts', find: 'this.#deadlinesMs.clear();', replace: '' },
      {
        file: 'kv/src/kv-store.ts',
        find: 'if (this.#group.isLeader) this.#leases.tick(nowMs);',
        replace: 'this.#leases.tick(nowMs);',
      },
    ],
  },
  {
    name: 'renewal-answered-by-a-follower',
    trap: 'a member that does not lead answers renewals, and the leader does not know of them',
    patches: [
      {
        file: 'kv/src/kv-store.ts',
        find: 'this.#requireLeader();\n    const { reign } = this.#leases;\n    await this.#confirm();\n    // Another leader may have ended the lease in between.\n    if (reign !== this.#leases.reign) throw notLeader(this.#group.leader);',
        replace: '',
      },
    ],
  },
  {
    name: 'renewal-while-the-lease-ends',
    trap: 'a renewal is answered while the end of its lease is on the way to the log',
    patches: [{ file: 'kv/src/lease-keeper.ts', find: 'if (this.#ending.has(lease))', replace: 'if (false)' }],
  },
  {
    name: 'keys-survive-their-lease',
    trap: 'a restored state has forgotten which keys belong to a lease',
    patches: [
      {
        file: 'kv/src/state/snapshot-codec.ts',
        find: 'lease: lease === 0 ? undefined : lease',
        replace: 'lease: undefined',
      },
    ],
  },
  {
    name: 'full-store-refuses-deletions',
    trap: 'a store that has reached its limit cannot make room',
    patches: [
      {
        file: 'kv/src/state/kv-state.ts',
        find: 'if (bytes === 0 || this.bytes + bytes <= bytesMax) return false;',
        replace: 'if (this.bytes + bytes <= bytesMax) return false; return true;',
      },
    ],
  },
  {
    name: 'installed-snapshot-removed',
    trap: 'the file of a snapshot from another member is removed as if it were an old one',
    patches: [
      {
        file: 'kv/src/storage/kv-storage.ts',
        find: '[this.#newest, this.#received.name, this.#written].includes(name)',
        replace: '[this.#received.name, this.#written].includes(name)',
      },
    ],
  },
  {
    name: 'snapshot-not-synced',
    trap: 'the log is trimmed behind a snapshot that is not on the disk yet',
    patches: [
      {
        file: 'kv/src/storage/state-files.ts',
        find: 'this.#file.write([checksum], this.#bytes);\n    await this.#file.sync();',
        replace: 'this.#file.write([checksum], this.#bytes);',
      },
    ],
  },
];
