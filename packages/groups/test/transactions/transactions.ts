import type { SystemStore } from '@commitlog/cluster';
import type { Transaction } from '@commitlog/kv';
import type { Marker } from '@commitlog/replicated-log';
import { GroupCoordinator, type GroupCoordinatorComponents } from '../../src/coordinator.js';
import { storedOutcome } from '../../src/transactions/direct-aborts.js';
import type {
  InitRequest,
  Outcome,
  ProducerClaim,
  RequestCalls,
  TransactionCalls,
  TransactionLog,
} from '../../src/transactions/transaction-calls.js';
import { logger, TestGroups } from '../groups.js';

/** A client that commits offsets without being a member. */
export const outsider = { memberId: '', generation: -1 };

/** A coordinator of transactions in virtual time, with the logs `a` and `b`. */
export class TestTransactions {
  readonly groups: TestGroups;
  readonly a: TransactionLog;
  readonly b: TransactionLog;
  /** The committed markers, as `<log> <kind> <number>`. */
  readonly marked: string[] = [];
  /** The keys of each write to the store. */
  readonly writes: string[][] = [];
  /** Runs before a marker is committed, and may delay or refuse it. */
  beforeMark: (log: string, marker: Marker) => unknown = () => {};
  /** The same for a write to the store. */
  beforeWrite: (keys: readonly string[]) => unknown = () => {};
  leader = '';
  hasFullDisk = false;
  #nodes = 0;

  private constructor(groups: TestGroups, a: TransactionLog, b: TransactionLog) {
    this.groups = groups;
    this.a = a;
    this.b = b;
  }

  static async open(components: Partial<GroupCoordinatorComponents> = {}): Promise<TestTransactions> {
    const groups = await TestGroups.open(['a', 'b']);
    groups.coordinator.close();
    const logOf = async (name: string) => ({ name, id: (await groups.system.catalog.find(name))!.log.id });
    const test = new TestTransactions(groups, await logOf('a'), await logOf('b'));
    test.elect(components);
    return test;
  }

  get calls(): TransactionCalls & RequestCalls {
    return this.groups.coordinator.transactions;
  }

  /** Makes a new node the leader. The former one keeps running. */
  elect(components: Partial<GroupCoordinatorComponents> = {}): void {
    const { system, positions } = this.groups;
    this.#nodes += 1;
    const node = `n${this.#nodes}`;
    this.leader = node;
    const store: SystemStore = { ...system.store, transact: (transaction) => this.#write(transaction) };
    const mark = async ({ name }: TransactionLog, marker: Marker): Promise<void> => {
      await this.beforeMark(name, marker);
      this.marked.push(`${name} ${marker.kind} ${marker.number}`);
    };
    this.groups.coordinator = new GroupCoordinator(node, {
      ...{ store, positions, security: 'insecure', clock: system.clock, logger },
      isLeading: () => this.leader === node,
      transactions: {
        ...{ markers: { mark }, random: system.random.fork(node), timeoutMsMax: 60_000 },
        hasFullDisk: () => this.hasFullDisk,
      },
      ...components,
    });
    this.groups.coordinator.leadershipChanged();
  }

  result<Value>(promise: Promise<Value>): Promise<Value> {
    return this.groups.system.result(promise);
  }

  until(what: string, isDone: () => boolean): Promise<void> {
    return this.groups.system.until(what, isDone);
  }

  /** The code of a call's error, or `ok`. */
  codeOf(call: Promise<unknown>): Promise<string> {
    return this.result(call).then(
      () => 'ok',
      ({ code }: { code: string }) => code,
    );
  }

  async init(id = 'app', fields: Partial<InitRequest> = {}): Promise<ProducerClaim> {
    const request = { id, subject: 'alice', timeoutMs: 10_000, ...fields };
    return { id, subject: request.subject, ...(await this.result(this.calls.init(request))) };
  }

  /** A new producer with an open transaction in both logs. */
  async begin(id = 'app'): Promise<ProducerClaim> {
    const producer = await this.init(id);
    await this.result(this.calls.addLogs(producer, [this.a, this.b]));
    return producer;
  }

  /** Adds an offset in both logs for the group `billing`. */
  async addOffsets(producer: ProducerClaim, offset: number): Promise<void> {
    await this.result(this.calls.addGroup(producer, 'billing'));
    const commits = [this.a, this.b].map(({ id }) => ({ log: id, offset, metadata: '' }));
    await this.result(this.calls.addOffsets(producer, { group: 'billing', member: outsider, commits }));
  }

  end(producer: ProducerClaim, outcome: Outcome, number?: number): Promise<string> {
    return this.codeOf(this.calls.end(producer, outcome, number));
  }

  /** What the leader of a log learns about an overdue transaction. */
  outcomeOf(transaction: Parameters<typeof storedOutcome>[0], { hasFullDisk = false } = {}): Promise<unknown> {
    const { store, random } = this.groups.system;
    return storedOutcome(transaction, { store, random, hasFullDisk: () => hasFullDisk });
  }

  async stateOf(id = 'app'): Promise<string | undefined> {
    return (await this.result(this.calls.describe(id)))?.state;
  }

  /** The offsets of `billing` in both logs. */
  async offsets(requiresStable = true): Promise<(number | 'pending' | undefined)[]> {
    const committed = await this.result(this.groups.coordinator.kafka.committed('billing', undefined, requiresStable));
    return [this.a, this.b].map(({ id }) => (committed.get(id)?.isPending ? 'pending' : committed.get(id)?.offset));
  }

  /** Keeps the markers of a log waiting. @returns a function that lets them pass */
  stall(log: string): () => void {
    let release = (): void => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    this.beforeMark = (name) => name === log && released;
    return release;
  }

  async #write(transaction: Transaction): ReturnType<SystemStore['transact']> {
    const keys = (transaction.do ?? []).map((operation) => ('key' in operation ? operation.key : operation.prefix));
    await this.beforeWrite(keys);
    this.writes.push(keys);
    return await this.groups.system.store.transact(transaction);
  }
}
