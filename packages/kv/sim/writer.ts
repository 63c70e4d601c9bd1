import { type Condition, KvError, type Operation, type RequestId, type Transaction } from '../src/index.js';
import { Client, isRefusal } from './client.js';
import type { Write } from './history.js';
import { endlessMs } from './plan.js';

/** A write of a session that has no answer yet. */
interface Open {
  readonly write: Write;
  readonly sequence: number;
  tries: number;
}

const keys = ['a', 'b', 'c', 'c/1', 'c/2', 'c/3'];

/**
 * Writes with sessions, several writes at a time, and repeats each until it is answered. Some
 * requests arrive twice, at once or much later.
 */
export class Writer extends Client {
  #writes = 0;
  readonly #late: Set<Promise<void>> = new Set();

  async run(): Promise<void> {
    while (!this.world.isHealed) {
      await this.world.wait(100);
      const session = await this.ask((store) => store.openSession());
      if (isRefusal(session)) this.turn(session);
      else await this.#use(session);
    }
    await Promise.all(this.#late);
    this.isDone = true;
  }

  /** Runs until the session expires, or until everything is answered and there is nothing new. */
  async #use(session: number): Promise<void> {
    const { world } = this;
    let open: Open[] = [];
    for (let sequence = 1; ;) {
      for (; !world.isHealed && open.length < world.plan.window; sequence += 1) {
        open.push({ write: this.#begin(), sequence, tries: 0 });
      }
      if (open.length === 0) return;
      const firstOpen = open[0]!.sequence;
      const outcomes = await Promise.all(
        open.map((each) => this.#send(each, { session, sequence: each.sequence, firstOpen })),
      );
      if (outcomes.includes('expired')) return;
      open = open.filter((_, at) => outcomes[at] === 'open');
      await world.wait(open.length === 0 ? 100 : 200);
      // Sometimes the client pauses, so that its session may expire.
      if (world.random.chance(0.01)) await world.wait(3000);
    }
  }

  async #send(open: Open, request: Required<RequestId>): Promise<'closed' | 'open' | 'expired'> {
    const { write } = open;
    const { random } = this.world;
    open.tries += 1;
    if (random.chance(0.05)) this.#repeat(write, request);
    const answer = await this.ask((store) => store.transact(write.transaction, request));
    if (!isRefusal(answer)) {
      if (open.tries > 1) this.sometimes.reached('a retry was answered');
      this.history.answered(write, answer);
      return 'closed';
    }
    if (answer instanceof KvError && answer.code === 'full') {
      this.sometimes.reached('the state was full');
      this.history.denied(write, answer.code);
      if (write.transaction.do?.every(({ kind }) => kind === 'delete') === true)
        this.world.violated('a full store takes deletions', `${write.name}: ${answer.message}`);
      return 'closed';
    }
    if (answer instanceof KvError && answer.code === 'session-expired') {
      this.sometimes.reached('a session expired');
      if (this.world.plan.sessionTtlMs === endlessMs)
        this.world.violated('exactly once', `the session of ${write.name} is forgotten`);
      return 'expired';
    }
    if (answer instanceof KvError && answer.code === 'unknown')
      this.sometimes.reached('the outcome of a write was unknown');
    this.turn(answer);
    return 'open';
  }

  /** Sends the same request again, as a network does that delivers a message twice. */
  #repeat(write: Write, request: RequestId): void {
    const repeated = async (): Promise<void> => {
      await this.world.wait(this.world.random.pick([0, 2000]));
      const member = this.members.find(({ isLeader }) => isLeader) ?? this.target;
      const answer = await this.ask((store) => store.transact(write.transaction, request), member);
      if (isRefusal(answer)) return;
      this.sometimes.reached('a request that arrived twice got the same answer');
      this.history.answered(write, answer);
    };
    const late = repeated();
    this.#late.add(late);
    void late.then(() => this.#late.delete(late));
  }

  #begin(): Write {
    this.#writes += 1;
    const name = `${this.name}.${this.#writes}`;
    return this.history.begin(name, this.#transaction(name));
  }

  /**
   * Deletions alone have no conditions, and other transactions write the name of the write. So each
   * change shows its cause.
   */
  #transaction(name: string): Transaction {
    const { random, plan } = this.world;
    const value = Buffer.from(`${name} `.padEnd(random.below(plan.valueBytesMax), '.'));
    const [key, other] = [random.pick(keys), random.pick(keys)];
    const put = { kind: 'put', key, value } as const;
    const kind = random.below(10);
    if (kind < 4) return { do: [put] };
    if (kind === 4) return { do: [{ kind: 'delete', key }] };
    if (kind === 5)
      return {
        do: [
          { kind: 'delete-prefix', prefix: 'c/' },
          { kind: 'put', key: 'b', value },
        ],
      };
    const more: Operation[] = key === other ? [] : [{ kind: 'put', key: other, value }];
    const conditions = [key, other].map((each) => this.#condition(each));
    return { if: conditions, do: [{ kind: 'get', key: other }, put, ...more], else: [{ kind: 'get', key }] };
  }

  /** A condition that often holds. */
  #condition(key: string): Condition {
    const { revisions } = this.history;
    const found = revisions.get(key, revisions.last - this.world.random.pick([0, 0, 0, 1]));
    if (found !== undefined && this.world.random.chance(0.3)) return { key, value: found.value };
    return { key, modRevision: found?.modRevision ?? 0 };
  }
}

/** Writes without a session, and sends each write only once. */
export class SingleWriter extends Client {
  async run(): Promise<void> {
    const { world, history } = this;
    for (let number = 1; !world.isHealed; number += 1) {
      await world.wait(400);
      const name = `${this.name}.${number}`;
      const value = Buffer.from(`${name} `);
      const write = history.begin(name, { do: [{ kind: 'put', key: world.random.pick(keys), value }] });
      const answer = await this.ask((store) => store.transact(write.transaction));
      if (!isRefusal(answer)) history.answered(write, answer);
      else if (answer instanceof KvError && ['not-leader', 'unavailable', 'full'].includes(answer.code)) {
        history.denied(write, answer.code);
        this.sometimes.reached('a write without a session was refused');
      }
      if (isRefusal(answer)) this.turn(answer);
    }
    this.isDone = true;
  }
}
