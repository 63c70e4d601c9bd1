import { isAnyGroupName } from '@commitlog/api';
import type { SystemStore } from '@commitlog/cluster';
import { KvError } from '@commitlog/kv';
import { type Marker, randomProducerId, randomSdkId } from '@commitlog/replicated-log';
import type { Clock, Logger, Random, Timer } from '@commitlog/runtime';
import { acceptPending, commitGrowth } from './kafka/kafka-groups.js';
import type { LogIndex } from './logs/log-index.js';
import { cursorOf, notOwner } from './members/ownership.js';
import type { FindGroup, Rounds, Step } from './rounds/rounds.js';
import { noteUse } from './state/kafka-use.js';
import { abortDirectly } from './transactions/direct-aborts.js';
import { type Markers, MarkerWriter, markerOf } from './transactions/markers.js';
import {
  type Added,
  type AddedLogs,
  busy,
  type InitRequest,
  type MovedCursor,
  type Outcome,
  type PendingOffsets,
  type ProducerClaim,
  type ProducerEpoch,
  type RequestAttempt,
  type RequestCalls,
  type RequestResult,
  type TransactionCalls,
  TransactionError,
  type TransactionLog,
  type TransactionState,
  type TransactionStatus,
  transactionLimits,
} from './transactions/transaction-calls.js';
import { TransactionHealth } from './transactions/transaction-health.js';
import type { StoredId } from './transactions/transaction-records.js';
import {
  committed,
  ended,
  initialized,
  isFinishing,
  isOpen,
  notOpen,
  type OpenId,
  opened,
  requireProducer,
  resumed,
  started,
  statusOf,
  timedOut,
  withGroup,
  withLogs,
  withOffsets,
} from './transactions/transaction-rules.js';
import { TransactionTable } from './transactions/transaction-table.js';

/** What a coordinator of groups needs in addition, to coordinate transactions. */
export interface TransactionSupport {
  readonly markers: Markers;
  readonly random: Pick<Random, 'uint32'>;
  /** The longest timeout that a producer may choose. */
  readonly timeoutMsMax: number;
  /** Whether any node has announced a full disk. Default: false. */
  readonly hasFullDisk?: () => boolean;
}

export interface TransactionCoordinatorComponents {
  readonly transactions?: TransactionSupport | undefined;
  readonly table: TransactionTable;
  readonly rounds: Rounds;
  readonly store: SystemStore;
  readonly index: Pick<LogIndex, 'loaded'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isLeading: () => boolean;
}

/** How long a call waits for markers. */
const waitMsMax = 5000;
/** The timeout of a transaction that is one request. Readers wait this long if its node fails. */
const requestTimeoutMs = 10_000;

/** The final markers of one transaction, while they are being written. */
interface Finish {
  /** Each is told whether all markers are committed. */
  readonly waiting: Set<(isDone: boolean) => void>;
}

/**
 * Runs the calls about transactions in the rounds of the groups, so they share writes, and every
 * answer is stored or confirmed first. Markers are written outside the rounds.
 */
export class TransactionCoordinator implements TransactionCalls, RequestCalls {
  readonly health: TransactionHealth;
  readonly #with: TransactionCoordinatorComponents;
  readonly #writer: MarkerWriter;
  /** The timeouts of open transactions, by id. */
  readonly #timeouts: Map<string, { readonly number: number; readonly timer: Timer }> = new Map();
  readonly #finishes: Map<string, Finish> = new Map();
  #isClosed = false;

  constructor(components: TransactionCoordinatorComponents) {
    this.#with = components;
    this.health = new TransactionHealth(components);
    const markers: Markers = { mark: (...call) => this.#support.markers.mark(...call) };
    this.#writer = new MarkerWriter({ ...components, markers });
  }

  async init(request: InitRequest): Promise<ProducerEpoch> {
    const { table, clock } = this.#with;
    const untilMs = clock.monotonicMs() + waitMsMax;
    const { id } = request;
    requireValid(request, this.#support.timeoutMsMax);
    const { producerId, epoch } = await this.#run(() => {
      const next = initialized(table.all.get(id), request, this.#context);
      table.admit(id, next);
      return next;
    });
    if (!(await this.#finished(id, untilMs))) throw busy(id);
    return { producerId, epoch };
  }

  createId(subject: string): Promise<string> {
    const { table, clock } = this.#with;
    return this.#run(() => {
      const { random } = this.#support;
      const id = randomSdkId(random);
      const stored = initialized(undefined, { id, subject, timeoutMs: requestTimeoutMs }, this.#context);
      table.expireRequestIds(clock.wallMs());
      table.admit(id, { ...stored, request: { number: 0, attempt: 0, logs: 0 } });
      return id;
    });
  }

  async start(attempt: RequestAttempt): ReturnType<RequestCalls['start']> {
    const { table, clock } = this.#with;
    const untilMs = clock.monotonicMs() + waitMsMax;
    const { id, logs } = attempt;
    const stored = await this.#run(() => {
      const next = started(table.all.get(id), attempt, this.#context);
      // Usually this write can also open the transaction, which saves the call `addLogs`.
      const canOpen = logs.length > 0 && next.request?.results === undefined && !isFinishing(next);
      const admitted = canOpen ? withLogs(opened(next, clock.wallMs()), logs) : next;
      table.requireRoom(id, admitted);
      table.admit(id, admitted);
      return admitted;
    });
    const { producerId, epoch, request } = stored;
    if (isOpen(stored)) {
      return { producerId, epoch, added: { refused: await this.#mark(logs, markerOf(id, stored, 'begin'), untilMs) } };
    }
    if (request?.results === undefined) return { producerId, epoch };
    await this.#finished(id, untilMs);
    return { results: request.results };
  }

  commit(claim: ProducerClaim, results: readonly RequestResult[], cursor?: MovedCursor): Promise<void> {
    if (cursor === undefined) return this.#decide(claim, () => committed(this.#idOf(claim), results, []));
    const { name, log } = cursorOf(cursor);
    const owner = { memberId: cursor.memberId, epoch: cursor.epoch };
    const moved = { log, offset: cursor.nextOffset, metadata: '' };
    const decide = (find: FindGroup): StoredId => {
      const stored = this.#idOf(claim);
      const group = find(name);
      if (!group?.owns(owner.memberId, log, owner.epoch)) throw notOwner(cursor);
      const next = committed(stored, results, [{ name, commits: [moved], owner }]);
      // At once, because a later step of this round may give the log to another member.
      group.moveFor(owner, moved);
      return next;
    };
    return this.#decide(claim, decide, [name]);
  }

  async addLogs(claim: ProducerClaim, logs: readonly TransactionLog[]): Promise<AddedLogs> {
    const untilMs = this.#with.clock.monotonicMs() + waitMsMax;
    const stored = await this.#add(claim, untilMs, (open) => withLogs(open, logs));
    const refused = await this.#mark(logs, markerOf(claim.id, stored, 'begin'), untilMs);
    if (refused === undefined) throw busy(claim.id);
    return { number: stored.number, refused };
  }

  async addGroup(claim: ProducerClaim, group: string): Promise<Added> {
    const untilMs = this.#with.clock.monotonicMs() + waitMsMax;
    const { number } = await this.#add(claim, untilMs, (open) => withGroup(open, group));
    return { number };
  }

  async addOffsets(claim: ProducerClaim, { group: name, member, commits }: PendingOffsets): Promise<void> {
    const { table, clock } = this.#with;
    await this.#runStep({
      ...{ groups: [name], isCreating: member.generation < 0, isKafka: true },
      growth: (find) => {
        const group = find(name);
        return group && commitGrowth(group, commits);
      },
      change: (find, nowMs) => {
        const next = withOffsets(this.#idOf(claim), name, table.ordered(claim.id, name, commits));
        table.requireRoom(claim.id, next);
        noteUse(acceptPending(find(name), member, commits, nowMs), clock.wallMs());
        table.set(claim.id, next);
        return () => undefined;
      },
    });
  }

  end(claim: ProducerClaim, outcome: Outcome, number?: number): Promise<void> {
    return this.#decide(claim, () => {
      const stored = this.#with.table.all.get(claim.id);
      return ended(requireProducer(outcome === 'abort' ? resumed(stored, claim) : stored, claim), outcome, number);
    });
  }

  async list(states?: readonly TransactionState[]): Promise<readonly TransactionStatus[]> {
    const listed = ({ all }: TransactionTable): readonly TransactionStatus[] =>
      Array.from(all, ([id, stored]) => statusOf(id, stored)).filter(({ state }) => states?.includes(state) ?? true);
    if (!this.#hasFullDisk) return await this.#run(() => listed(this.#with.table));
    const table = new TransactionTable();
    await table.load(this.#with).catch(rethrow);
    return listed(table);
  }

  describe(id: string): Promise<TransactionStatus | undefined> {
    return this.#run(() => {
      const stored = this.#with.table.all.get(id);
      return stored && statusOf(id, stored);
    });
  }

  async abort(id: string): Promise<TransactionStatus> {
    const { table, store, clock } = this.#with;
    const untilMs = clock.monotonicMs() + waitMsMax;
    const answer = (stored: StoredId, isMarked: boolean): TransactionStatus => ({
      ...statusOf(id, stored),
      state: isMarked ? 'aborted' : 'aborting',
    });
    if (!this.#hasFullDisk) {
      const stored = await this.#run(() => this.#timeOut(id, requireId(id, table.all.get(id))));
      return answer(stored, await this.#finished(id, untilMs));
    }
    const { random } = this.#support;
    const stored = requireId(id, await abortDirectly(id, () => true, { store, random }).catch(rethrow));
    if (stored.unfinished?.outcome !== 'abort') throw notOpen(stored);
    const written = await this.#mark(stored.unfinished.logs, markerOf(id, stored, 'abort'), untilMs);
    return answer(stored, written !== undefined);
  }

  /** Continues the transactions of these ids, whose states in the table are stored. */
  settled(ids: readonly string[]): void {
    if (this.#isClosed) return;
    for (const id of ids) {
      const stored = this.#with.table.all.get(id);
      this.#watchDeadline(id, stored);
      if (isFinishing(stored) && !this.#finishes.has(id)) void this.#finish(id, stored!);
    }
  }

  /** The table no longer counts. A successor repeats the unfinished work. */
  abandon(): void {
    for (const { timer } of this.#timeouts.values()) timer.cancel();
    this.#timeouts.clear();
    for (const { waiting } of this.#finishes.values()) for (const tell of waiting) tell(false);
    this.#finishes.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.abandon();
  }

  get #support(): TransactionSupport {
    if (this.#with.transactions === undefined) throw new Error('this coordinator was created without `transactions`');
    return this.#with.transactions;
  }

  /**
   * Full disks refuse the rounds. An operator must still be able to find and abort the transaction
   * that keeps trims from freeing them, so these two calls then use the store directly.
   */
  get #hasFullDisk(): boolean {
    return this.#with.transactions?.hasFullDisk?.() === true;
  }

  get #context(): { readonly wallMs: number; readonly newProducerId: () => number } {
    return { wallMs: this.#with.clock.wallMs(), newProducerId: () => this.#newProducerId() };
  }

  #idOf(claim: ProducerClaim): StoredId {
    return requireProducer(this.#with.table.all.get(claim.id), claim);
  }

  async #decide(
    claim: ProducerClaim,
    decide: (find: FindGroup) => StoredId,
    groups: readonly string[] = [],
  ): Promise<void> {
    const { table, clock } = this.#with;
    const untilMs = clock.monotonicMs() + waitMsMax;
    const { id } = claim;
    await this.#runStep({
      groups,
      isCreating: false,
      change: (find) => {
        table.set(id, decide(find));
        return () => undefined;
      },
    });
    await this.#finished(id, untilMs);
  }

  #newProducerId(): number {
    return randomProducerId(this.#support.random);
  }

  /** Adds to the open transaction, or to the next one once the former has all its markers. */
  async #add(claim: ProducerClaim, untilMs: number, add: (open: OpenId) => OpenId): Promise<OpenId> {
    const { table, clock } = this.#with;
    do {
      const added = await this.#run(() => {
        const stored = this.#idOf(claim);
        if (isFinishing(stored)) return undefined;
        const next = add(opened(stored, clock.wallMs()));
        table.requireRoom(claim.id, next);
        table.set(claim.id, next);
        return next;
      });
      if (added !== undefined) return added;
    } while ((await this.#finished(claim.id, untilMs)) && clock.monotonicMs() < untilMs);
    throw busy(claim.id);
  }

  /** Writes a marker for a call. @returns the refusals; `undefined` if a log was too slow */
  #mark(logs: readonly TransactionLog[], marker: Marker, untilMs: number): Promise<AddedLogs['refused'] | undefined> {
    const { clock } = this.#with;
    const written = this.#writer.write(logs, marker, () => clock.monotonicMs() < untilMs);
    return new Promise((resolve, reject) => {
      const timer = clock.after(Math.max(untilMs - clock.monotonicMs(), 0), () => resolve(undefined));
      written.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  #timeOut(id: string, stored: StoredId): StoredId {
    const next = timedOut(stored, () => this.#newProducerId());
    this.#with.table.set(id, next);
    return next;
  }

  #watchDeadline(id: string, stored: StoredId | undefined): void {
    const { clock } = this.#with;
    const watched = this.#timeouts.get(id);
    if (isOpen(stored) && watched?.number === stored.number) return;
    watched?.timer.cancel();
    this.#timeouts.delete(id);
    if (!isOpen(stored)) return;
    const { number, timeoutMs, unfinished } = stored;
    // The clock of the former coordinator may have been ahead.
    const leftMs = Math.min(Math.max(unfinished.deadlineMs - clock.wallMs(), 0), timeoutMs);
    this.#timeouts.set(id, { number, timer: clock.after(leftMs, () => void this.#expire(id, number)) });
  }

  async #expire(id: string, number: number): Promise<void> {
    const { table, logger } = this.#with;
    const aborted = await this.#runOwn({ isBackground: false }, () => {
      const stored = table.all.get(id);
      if (!isOpen(stored) || stored.number !== number) return undefined;
      return this.#timeOut(id, { ...stored, unfinished: { ...stored.unfinished, isTimedOut: true } });
    });
    if (aborted === undefined) return;
    const { subject, timeoutMs } = aborted;
    logger.info({ transaction: id, subject, timeoutMs }, 'aborted a transaction after its timeout');
  }

  /** Writes the final markers of a transaction whose decision and cursors are stored. */
  async #finish(id: string, stored: StoredId): Promise<void> {
    const { table, rounds, isLeading } = this.#with;
    const finish: Finish = { waiting: new Set() };
    this.#finishes.set(id, finish);
    const isCurrent = (): boolean => this.#finishes.get(id) === finish;
    const { logs, outcome } = stored.unfinished!;
    const written = await this.#writer.write(logs, markerOf(id, stored, outcome!), () => isCurrent() && isLeading());
    if (!isCurrent()) return;
    if (written === undefined) return rounds.resign();
    this.#finishes.delete(id);
    this.health.finished(stored.unfinished!);
    // No answer waits until this is stored: a successor would only repeat the markers.
    table.set(id, { ...table.all.get(id)!, unfinished: undefined });
    for (const tell of finish.waiting) tell(true);
    await this.#runOwn({ isBackground: true }, () => undefined);
  }

  /** Waits for the final markers of an id. Call it right after a round. @returns whether it has all */
  #finished(id: string, untilMs: number): Promise<boolean> {
    const { clock, table } = this.#with;
    const finish = this.#finishes.get(id);
    if (finish === undefined) return Promise.resolve(table.all.has(id) && !isFinishing(table.all.get(id)));
    return new Promise((resolve) => {
      const tell = (isDone: boolean): void => {
        timer.cancel();
        finish.waiting.delete(tell);
        resolve(isDone);
      };
      const timer = clock.after(Math.max(untilMs - clock.monotonicMs(), 0), () => tell(false));
      finish.waiting.add(tell);
    });
  }

  /** Runs a step that no client waits for. @returns `undefined` if it has failed */
  async #runOwn<Answer>(
    { isBackground }: { readonly isBackground: boolean },
    change: () => Answer,
  ): Promise<Answer | undefined> {
    const { rounds, isLeading } = this.#with;
    if (!isLeading()) {
      rounds.resign();
      return undefined;
    }
    // After a failed round, `rounds/takeover.ts` reads the transactions again.
    return await rounds.run({ ...stepOf(change), isBackground }).catch(() => undefined);
  }

  #run<Answer>(change: () => Answer): Promise<Answer> {
    return this.#runStep(stepOf(change));
  }

  async #runStep<Answer>(step: Step<Answer>): Promise<Answer> {
    const { rounds, index, isLeading } = this.#with;
    await index.loaded();
    // A round would take the transactions from the coordinator.
    if (this.#isClosed || !isLeading()) {
      throw new TransactionError('not-coordinator', 'another node coordinates the transactions');
    }
    try {
      return await rounds.run(step);
    } catch (error) {
      return rethrow(error);
    }
  }
}

function rethrow(error: unknown): never {
  throw error instanceof KvError ? new TransactionError('not-coordinator', error.message) : error;
}

function requireId(id: string, stored: StoredId | undefined): StoredId {
  if (stored !== undefined) return stored;
  throw new TransactionError('unknown-id', `there is no transactional id ${JSON.stringify(id)}`);
}

function stepOf<Answer>(change: () => Answer): Step<Answer> {
  return {
    ...{ groups: [], isCreating: false },
    change: () => {
      const answer = change();
      return () => answer;
    },
  };
}

function requireValid({ id, timeoutMs }: InitRequest, timeoutMsMax: number): void {
  // Permissions name the id as they name a group.
  if (!isAnyGroupName(id)) {
    const message = `expected a transactional id of 1 to ${transactionLimits.idBytes} bytes without control characters, got ${JSON.stringify(id.slice(0, 64))}`;
    throw new TransactionError('invalid-id', message);
  }
  if (!(timeoutMs > 0 && timeoutMs <= timeoutMsMax)) {
    const message = `expected a transaction timeout of 1 to ${timeoutMsMax} ms, got ${timeoutMs}: lower it, or raise the servers' setting transactions.max-timeout`;
    throw new TransactionError('invalid-timeout', message);
  }
}
