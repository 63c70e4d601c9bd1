import { encodeBatch } from '@commitlog/record';
import { ask, type LogMember, type NoAnswer } from '../../src/conformance/index.js';
import {
  type AppendOptions,
  type AppendResult,
  type Marker,
  ReplicatedLogError,
  randomProducerId,
} from '../../src/index.js';
import type { Checks, Coordinated, Sent } from './model.js';

export interface WriterComponents extends Checks {
  readonly leading: () => LogMember;
}

interface Batch {
  readonly records: readonly Sent[];
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
}

const subject = 'alice';
/** Long enough for several later transactions of the same producer. */
const lateMsMax = 1500;
/** A leader asks about a transaction a minute after its deadline, which no run would reach. */
const overdueMs = 60_000;
const fates = ['commit', 'commit', 'commit', 'abort', 'abort', 'timeout', 'timeout', 'unusual'] as const;

/** Sends a batch once, and tells the model of its acknowledgement. */
async function send(
  { records, ...producer }: Batch,
  options: AppendOptions,
  { leading, model }: WriterComponents,
): Promise<AppendResult | ReplicatedLogError | NoAnswer> {
  const inputs = records.map(({ key, value }) => ({ key: Buffer.from(key), value: Buffer.from(value) }));
  const answer = await ask(leading(), (log, signal) =>
    log.append(encodeBatch(inputs, producer), { subject, registersProducer: true, signal, ...options }),
  );
  if (isAppended(answer)) model.acknowledged(records, answer.baseOffset);
  return answer;
}

function isAppended(answer: AppendResult | ReplicatedLogError | NoAnswer): answer is AppendResult {
  return typeof answer === 'object' && !(answer instanceof ReplicatedLogError);
}

function codeOf(answer: unknown): string | undefined {
  return answer instanceof ReplicatedLogError ? answer.code : undefined;
}

/** Appends outside of transactions. Its first attempt expects an offset near the end. */
export class PlainWriter {
  isDone = false;
  readonly #with: WriterComponents;
  readonly #producerId: number;
  #sequence = 0;

  constructor(components: WriterComponents) {
    this.#with = components;
    this.#producerId = randomProducerId(components.world.random);
  }

  async run(): Promise<void> {
    const { world } = this.#with;
    for (; !world.isHealed; await world.pause(250)) await this.#write();
    this.isDone = true;
  }

  async #write(): Promise<void> {
    const { world, model, sometimes } = this.#with;
    const records = model.newRecords();
    const batch = { records, producerId: this.#producerId, producerEpoch: 0, baseSequence: this.#sequence };
    this.#sequence += records.length;
    const expectedOffset = Math.max(0, model.acknowledgedEnd - world.random.below(3));
    const first = await send(batch, { expectedOffset }, this.#with);
    if (isAppended(first)) {
      model.hidden('a condition has passed', expectedOffset, first.baseOffset);
      if (first.baseOffset > expectedOffset) sometimes.reached('transactions: a condition passed aborted records');
    } else while (!isAppended(await send(batch, {}, this.#with))) await world.wait(200);
  }
}

/**
 * A producer with transactions, and their coordinator. Both repeat their requests, and some copies
 * arrive during later transactions.
 */
export class TransactionalWriter {
  readonly #name: string;
  readonly #with: WriterComponents;
  /** A coordinator that has lost its store gives the producer a new id. */
  #generation = 0;
  #producerId: number;
  #epoch = 0;
  #sequence = 0;
  #number = 0;
  /** The loop of `run`, and the late requests. */
  #activities = 0;

  constructor(name: string, components: WriterComponents) {
    this.#name = name;
    this.#with = components;
    this.#producerId = randomProducerId(components.world.random);
  }

  get isDone(): boolean {
    return this.#activities === 0;
  }

  async run(): Promise<void> {
    const { world, plan } = this.#with;
    this.#activities += 1;
    for (; !world.isHealed; await world.pause(plan.stepMs)) await this.#transact();
    this.#activities -= 1;
  }

  async begin(): Promise<Coordinated> {
    const { world, model } = this.#with;
    this.#number += 1;
    const transaction = model.begin({
      id: `${this.#name}${this.#generation}`,
      producerId: this.#producerId,
      epoch: this.#epoch,
      number: this.#number,
      subject,
      deadlineMs: world.clock.wallMs() - overdueMs + world.random.below(400),
    });
    await this.#deliver({ ...transaction, kind: 'begin' });
    return transaction;
  }

  /** Repeats the next batch until it is acknowledged, or its transaction has timed out. */
  async write(transaction: Coordinated): Promise<void> {
    const { world, model, sometimes } = this.#with;
    const batch = this.#nextBatch(model.newRecords(transaction));
    this.#sequence += batch.records.length;
    const once = () => send(batch, { isTransactional: true }, this.#with);
    if (world.random.chance(0.25)) this.#later(once);
    for (; ; await world.wait(100)) {
      const answer = await once();
      if (isAppended(answer)) return;
      const isOver = transaction.decision !== undefined;
      if (codeOf(answer) === 'fenced' && isOver) sometimes.reached('transactions: a late batch was refused');
      if (isOver) return;
      if (codeOf(answer) === 'fenced') world.violated('only the coordinator ends a transaction', String(answer));
    }
  }

  async end(transaction: Coordinated, outcome: 'commit' | 'abort'): Promise<void> {
    this.#with.model.decide(transaction, outcome);
    await this.#deliver({ ...transaction, kind: outcome });
  }

  async #transact(): Promise<void> {
    const { world, plan } = this.#with;
    const fate = world.random.pick(fates);
    const transaction = await this.begin();
    for (let left = world.random.below(4); left > 0; left -= 1) {
      await this.write(transaction);
      await world.wait(world.random.chance(0.03) ? 800 : plan.stepMs);
    }
    if (world.random.chance(0.1)) await this.#intrude(transaction);
    if (fate === 'timeout') await this.#timeOut(transaction);
    else if (fate !== 'unusual') await this.end(transaction, fate);
    else if (world.random.chance(0.5)) this.#forget(transaction);
    else this.#abortLater(transaction);
  }

  /** The coordinator aborts while the producer still writes, and raises its epoch. */
  async #timeOut(transaction: Coordinated): Promise<void> {
    const { world } = this.#with;
    const write = (): Promise<void> => world.wait(2 * world.plan.networkMsMax).then(() => this.write(transaction));
    await Promise.all([this.end(transaction, 'abort'), write()]);
    this.#epoch += 1;
    this.#sequence = 0;
  }

  #forget(transaction: Coordinated): void {
    const { world, model } = this.#with;
    model.decide(transaction, 'abort');
    transaction.isForgotten = true;
    this.#generation += 1;
    this.#producerId = randomProducerId(world.random);
    [this.#epoch, this.#sequence, this.#number] = [0, 0, 0];
  }

  /** The `begin` of the next transaction usually overtakes the marker. */
  #abortLater(transaction: Coordinated): void {
    this.#with.model.decide(transaction, 'abort');
    this.#later(() => this.#deliver({ ...transaction, kind: 'abort' }));
  }

  /** Sends a batch with the producer's id that does not belong to its open transaction. */
  async #intrude(transaction: Coordinated): Promise<void> {
    const { world, model } = this.#with;
    const batch = this.#nextBatch(model.newRecords(transaction));
    const nextEpoch = { ...batch, producerEpoch: batch.producerEpoch + 1, baseSequence: 0 };
    const [what, wrong, options] = world.random.pick<readonly [string, Batch, AppendOptions]>([
      ['is not transactional', batch, {}],
      ['has another epoch', nextEpoch, { isTransactional: true }],
      ['has another subject', batch, { isTransactional: true, subject: 'mallory' }],
    ]);
    if (!isAppended(await send(wrong, options, this.#with))) return;
    world.violated('a transaction has only its own batches', `the log has accepted a batch that ${what}`);
  }

  #nextBatch(records: readonly Sent[]): Batch {
    return { records, producerId: this.#producerId, producerEpoch: this.#epoch, baseSequence: this.#sequence };
  }

  async #deliver(marker: Marker): Promise<void> {
    const { world, leading } = this.#with;
    const once = () => ask(leading(), (log, signal) => log.mark(marker, { signal }));
    if (!world.isHealed && world.random.chance(0.25)) this.#later(once);
    while ((await once()) !== undefined) await world.wait(100);
  }

  #later(request: () => Promise<unknown>): void {
    const { world } = this.#with;
    this.#activities += 1;
    void world
      .wait(lateMsMax)
      .then(request)
      .finally(() => {
        this.#activities -= 1;
      });
  }
}
