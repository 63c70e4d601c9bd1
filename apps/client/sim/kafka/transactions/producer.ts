import type { GroupCoordinator } from '@commitlog/groups';
import { sleep } from '@commitlog/runtime';
import { SimulatedProcess } from '../../process.js';
import type { Outcome, Servers } from '../servers.js';
import type { HistoryComponents, TransactionHistory, Work } from './history.js';
import { type Decision, inputs, outputs, type ProducerClaim, transactionTimeoutMs } from './plan.js';

export interface ProducerComponents extends HistoryComponents {
  readonly servers: Servers;
  readonly history: TransactionHistory;
}

export const requestTimeoutMs = 7000;
const retried: ReadonlySet<string> = new Set(['unknown', 'not-coordinator', 'busy', 'other-transaction']);
const outsider = { memberId: '', generation: -1 };

/** A process that writes to several logs, and moves the cursors of its group, in transactions. */
export class Producer {
  readonly process: SimulatedProcess;
  readonly #id: string;
  readonly #with: ProducerComponents;
  #claim: ProducerClaim | undefined;
  /** The transaction number that its connection remembers. */
  #number = 0;

  constructor(id: string, components: ProducerComponents) {
    this.#id = id;
    this.#with = components;
    this.process = new SimulatedProcess(id, components.world);
    void this.#run();
  }

  async #run(): Promise<void> {
    const { random } = this.#with.world;
    // As Java's producer, it asks for a new epoch after an error, and stops if that is refused.
    while (await this.#init()) {
      while (await this.#transact()) {
        if (random.chance(0.3)) await this.#commitPlainly();
        await this.process.work(random.pick([0, 500]));
      }
    }
    this.process.kill();
  }

  async #init(): Promise<boolean> {
    const { history, sometimes } = this.#with;
    const request = { id: this.#id, subject: 'app', timeoutMs: transactionTimeoutMs, current: this.#claim };
    const outcome = await this.#repeat(({ transactions }) => transactions.init(request));
    if ('error' in outcome) {
      if (outcome.error === 'fenced') sometimes.reached('a transactional producer was fenced');
      return false;
    }
    if (this.#claim !== undefined) sometimes.reached('a transactional producer continued with a new epoch');
    this.#claim = { id: this.#id, subject: 'app', ...outcome.answer };
    history.initialized(this.#claim, this);
    return true;
  }

  /** @returns false after an error */
  async #transact(): Promise<boolean> {
    const { world, history } = this.#with;
    const { random } = world;
    const work = history.begin(this.#id, true);
    const first = random.below(outputs.length);
    for (const log of [outputs[first]!, outputs[(first + 1) % outputs.length]!]) {
      if (!(await this.#write(log, work))) return false;
      // Sometimes beyond the timeout.
      await this.process.work(random.chance(0.03) ? 2 * transactionTimeoutMs : 100);
    }
    if (random.chance(0.7) && !(await this.#addOffsets(work))) return false;
    await this.process.work(random.pick([0, 500]));
    return await this.#end(work, random.chance(0.75) ? 'commit' : 'abort');
  }

  async #write(log: string, work: Work): Promise<boolean> {
    const { logs, history } = this.#with;
    const claim = this.#claim!;
    const added = await this.#add(({ transactions }) => transactions.addLogs(claim, [{ name: log, id: log }]));
    return added && logs.append(log, claim, (outcome) => history.ended(work, outcome, log));
  }

  async #addOffsets(work: Work): Promise<boolean> {
    const { world } = this.#with;
    const [claim, group] = [this.#claim!, this.#id];
    if (!(await this.#add(({ transactions }) => transactions.addGroup(claim, group)))) return false;
    const isStale = world.random.chance(0.03);
    const offsets = {
      group,
      member: isStale ? { memberId: 'gone', generation: 1 } : outsider,
      commits: commitsOf(work),
    };
    // Not repeated: a late copy could enter the next transaction, which Kafka's protocol allows.
    if ('error' in (await this.#call(({ transactions }) => transactions.addOffsets(claim, offsets)))) return false;
    if (isStale) world.violated('only owners commit', 'a transaction has got the offsets of a former member');
    work.pendingMs = world.nowMs;
    return true;
  }

  async #end(work: Work, decision: Decision): Promise<boolean> {
    const { world, history } = this.#with;
    const claim = this.#claim!;
    if (decision === 'commit') work.sentMs = world.nowMs;
    for (;;) {
      const [number, sentMs] = [this.#number, world.nowMs];
      const outcome = await this.#call(({ transactions }) => transactions.end(claim, decision, number));
      if ('answer' in outcome) {
        history.accepted(claim, sentMs);
        history.ended(work, decision, 'the answer');
        work.isTold = true;
        return true;
      }
      if (outcome.error === 'invalid-state')
        world.violated('one outcome', `the ${decision} of ${work.offset} was refused`);
      if (!retried.has(outcome.error)) return false;
      this.#number = outcome.number ?? number;
      await sleep(100, this.process.clock);
    }
  }

  async #commitPlainly(): Promise<void> {
    const { world, history } = this.#with;
    const work = history.begin(this.#id, false);
    work.sentMs = world.nowMs;
    const outcome = await this.#call(({ kafka }) => kafka.commit(this.#id, outsider, commitsOf(work)));
    if ('answer' in outcome) history.ended(work, 'commit', 'the answer');
  }

  async #add(send: (to: GroupCoordinator) => Promise<{ readonly number: number }>): Promise<boolean> {
    const sentMs = this.#with.world.nowMs;
    const outcome = await this.#repeat(send);
    if ('error' in outcome) return false;
    this.#with.history.accepted(this.#claim!, sentMs);
    this.#number = outcome.answer.number;
    return true;
  }

  async #repeat<Answer>(send: (to: GroupCoordinator) => Promise<Answer>): Promise<Outcome<Answer>> {
    for (;;) {
      const outcome = await this.#call(send);
      if ('answer' in outcome || !retried.has(outcome.error)) return outcome;
      await sleep(100, this.process.clock);
    }
  }

  async #call<Answer>(send: (to: GroupCoordinator) => Promise<Answer>): Promise<Outcome<Answer>> {
    const { world, servers, sometimes } = this.#with;
    const outcome = await this.process.hear(servers.call(requestTimeoutMs, send));
    world.trace('answer', { id: this.#id, epoch: this.#claim?.epoch, outcome });
    if ('error' in outcome && outcome.error === 'busy') sometimes.reached('a call waited too long for markers');
    if ('error' in outcome && outcome.error === 'unknown-id') sometimes.reached('a transactional id was forgotten');
    return outcome;
  }
}

/** With metadata, each cursor has its own key, so a split write can lose one of them. */
function commitsOf({ offset }: Work): { log: string; offset: number; metadata: string }[] {
  return inputs.map((log) => ({ log, offset, metadata: `${offset}` }));
}
