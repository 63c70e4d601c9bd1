import type { Answer, Command, Moment, OperationOf, Result, TransactionAnswer } from '../../src/state/command.js';
import type { Entry } from '../../src/state/entry.js';

interface SessionState {
  readonly ttlMs: number;
  usedMs: number;
  firstOpen: number;
  readonly answers: Map<number, TransactionAnswer>;
}

/** The same promises as `KvState`, in the simplest way. It has no limit and no history. */
export class Model {
  revision = 0;
  readonly entries = new Map<string, Entry>();
  readonly #leases = new Set<number>();
  readonly #sessions = new Map<number, SessionState>();

  apply(command: Command<string>, { id, timeMs }: Moment): Answer {
    switch (command.kind) {
      case 'open-session':
        this.#sessions.set(id, { ttlMs: command.ttlMs, usedMs: timeMs, firstOpen: 1, answers: new Map() });
        return { kind: 'created', id };
      case 'grant-lease':
        this.#leases.add(id);
        return { kind: 'created', id };
      case 'end-lease': {
        if (!this.#leases.delete(command.lease)) return { kind: 'refused', reason: 'lease-expired' };
        const bound = [...this.entries.values()].filter(({ lease }) => lease === command.lease);
        for (const { key } of bound) this.entries.delete(key);
        if (bound.length > 0) this.revision += 1;
        return { kind: 'ended' };
      }
      case 'transact':
        return this.#once(command, timeMs);
    }
  }

  #once(command: Extract<Command<string>, { kind: 'transact' }>, nowMs: number): Answer {
    const { request } = command;
    if (request === undefined) return this.#run(command);
    const session = this.#sessions.get(request.session);
    if (session === undefined || session.usedMs + session.ttlMs < nowMs)
      return { kind: 'refused', reason: 'session-expired' };
    if (request.sequence < session.firstOpen) return { kind: 'refused', reason: 'already-answered' };
    const first = session.answers.get(request.sequence);
    if (first !== undefined) return first;
    const answer = this.#run(command);
    session.answers.set(request.sequence, answer);
    session.firstOpen = Math.max(session.firstOpen, request.firstOpen);
    session.usedMs = nowMs;
    return answer;
  }

  #run({ transaction }: Extract<Command<string>, { kind: 'transact' }>): TransactionAnswer {
    const succeeded = (transaction.if ?? []).every((condition) => {
      const found = this.entries.get(condition.key);
      return 'value' in condition
        ? found?.value === condition.value
        : (found?.modRevision ?? 0) === condition.modRevision;
    });
    const operations = (succeeded ? transaction.do : transaction.else) ?? [];
    for (const operation of operations) {
      if (operation.kind === 'put' && operation.lease !== undefined && !this.#leases.has(operation.lease))
        return { kind: 'refused', reason: 'lease-expired' };
    }
    const before = new Map(this.entries);
    const results = operations.map((operation) => this.#execute(operation));
    const isSame =
      before.size === this.entries.size && [...before].every(([key, entry]) => this.entries.get(key) === entry);
    if (!isSame) this.revision += 1;
    return { kind: 'done', succeeded, revision: this.revision, results };
  }

  #execute(operation: OperationOf<string>): Result {
    switch (operation.kind) {
      case 'get':
        return { found: this.entries.get(operation.key) };
      case 'put': {
        const { key, value, lease } = operation;
        const modRevision = this.revision + 1;
        const createRevision = this.entries.get(key)?.createRevision ?? modRevision;
        this.entries.set(key, { key, value, createRevision, modRevision, lease });
        return { changed: 1 };
      }
      case 'delete':
        return { changed: this.entries.delete(operation.key) ? 1 : 0 };
      case 'delete-prefix': {
        const keys = [...this.entries.keys()].filter((key) => key.startsWith(operation.prefix));
        for (const key of keys) this.entries.delete(key);
        return { changed: keys.length };
      }
    }
  }
}
