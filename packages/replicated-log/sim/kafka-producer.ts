import { encodeBatch } from '@commitlog/record';
import { ask, type CallerComponents, leading } from '../src/conformance/caller.js';
import { valuesOf } from '../src/conformance/index.js';
import { type AppendOptions, type AppendResult, ReplicatedLogError } from '../src/index.js';

interface Batch {
  readonly name: string;
  readonly values: readonly string[];
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Number of earlier records in its epoch. */
  readonly position: number;
}

const subject = 'kafka';
/** In place of Kafka's 31, so that the sequences begin again after 64 records. */
const sequenceBits = 6;
/** As in Kafka's clients. */
const inFlightMax = 5;
const recordsMax = 3;

/**
 * Behaves as Kafka's idempotent producers do: it is never opened, sends several batches at a time,
 * repeats them, and raises its epoch itself. In between it sends batches that must be refused.
 */
export class KafkaProducer {
  readonly #id: number;
  readonly #with: CallerComponents;
  #epoch = 0;
  /** Whether a batch of this epoch was acknowledged. */
  #isRegistered = false;
  #wrongBatches = 0;
  isDone = false;

  /** @param id from `randomProducerId` */
  constructor(id: number, components: CallerComponents) {
    this.#id = id;
    this.#with = components;
  }

  async run(): Promise<void> {
    while (this.#hasMore) {
      await this.#runEpoch();
      this.#epoch += 1 + this.#with.world.random.below(2);
      this.#isRegistered = false;
    }
    this.isDone = true;
  }

  get #hasMore(): boolean {
    return !this.#with.history.isClosed && !this.#with.world.isHealed;
  }

  async #runEpoch(): Promise<void> {
    const { world, history } = this.#with;
    let [number, position] = [0, 0];
    let pending: Batch[] = [];
    while (!history.isClosed) {
      for (; this.#hasMore && pending.length < inFlightMax; number += 1) {
        const batch = this.#batchOf(`k.${this.#epoch}#${number}`, position);
        pending.push(batch);
        position += batch.values.length;
      }
      if (pending.length === 0) return;
      // Nodes that pass batches on may lose one, or deliver them in another order.
      const order = world.random.chance(0.2) ? pending.toReversed() : pending;
      const acknowledged = await Promise.all(order.map(async (batch) => (await this.#send(batch)) && batch));
      const oldest = pending.findIndex((batch) => !acknowledged.includes(batch));
      pending = oldest < 0 ? [] : pending.slice(oldest);
      await (pending.length === 0 ? world.pause(120) : world.wait(200));
      if (this.#isRegistered && world.random.chance(0.1)) await this.#sendWrong();
      // A client that gives up on a batch continues with a higher epoch.
      if (world.random.chance(0.08)) return;
    }
  }

  #batchOf(name: string, position: number): Batch {
    const { random, plan } = this.#with.world;
    const values = valuesOf(name, 1 + random.below(recordsMax), 1 + random.below(plan.valueBytesMax));
    return { name, values, position, producerId: this.#id, producerEpoch: this.#epoch };
  }

  /** @returns whether the acknowledgement has reached the client */
  async #send(batch: Batch): Promise<boolean> {
    const { world, history, sometimes } = this.#with;
    const { name, values, position } = batch;
    const mayBeUnknown = position > 0 && !this.#isRegistered;
    const answer = await this.#append(batch);
    if (typeof answer === 'string') return false;
    if (answer instanceof ReplicatedLogError) {
      if (answer.code === 'log-closed') history.closed(answer.end!);
      if (['unknown-producer', 'sequence-gap'].includes(answer.code) && mayBeUnknown) {
        sometimes.reached('a Kafka batch came before the first of its epoch');
      } else if (['unknown-producer', 'fenced', 'sequence-stale', 'invalid'].includes(answer.code)) {
        world.violated('exactly once', `${name} was told ${String(answer)}`);
      }
      return false;
    }
    history.acknowledged(name, values.length, answer);
    this.#isRegistered = true;
    if (answer.isDuplicate && position === 0) sometimes.reached('the first batch of a Kafka epoch was repeated');
    if (position >= 2 ** sequenceBits) sometimes.reached('the sequences of a Kafka producer began again');
    if (this.#epoch > 0) sometimes.reached('a Kafka producer raised its epoch');
    // The connection may break before the answer arrives.
    return !world.random.chance(0.1);
  }

  /** Sends a first batch that must neither reach the log nor fence this producer. */
  async #sendWrong(): Promise<void> {
    const { world, history } = this.#with;
    this.#wrongBatches += 1;
    const batch = { ...this.#batchOf(`wrong ${this.#wrongBatches}`, 0), producerEpoch: this.#epoch + 1 };
    const kinds = {
      'it is from another subject': () => this.#append(batch, { subject: 'another' }),
      'it expects another offset': () => this.#append(batch, { expectedOffset: Number.MAX_SAFE_INTEGER }),
      'its epoch is over': async () => this.#epoch > 0 && this.#append({ ...batch, producerEpoch: this.#epoch - 1 }),
      'it has the id of an opened producer': async () => {
        const opened = await ask(leading(this.#with), (log, signal) => log.openProducer({ subject, signal }));
        if (typeof opened === 'string' || opened instanceof ReplicatedLogError) return;
        await this.#append({ ...batch, producerId: opened.producerId });
      },
    };
    const [why, send] = world.random.pick(Object.entries(kinds));
    history.denied(batch.name, why);
    await send();
  }

  #append(batch: Batch, options: AppendOptions = {}): Promise<AppendResult | ReplicatedLogError | string> {
    const { values, producerId, producerEpoch, position } = batch;
    const records = values.map((value) => ({ value: Buffer.from(value) }));
    const producer = { producerId, producerEpoch, baseSequence: position % 2 ** sequenceBits };
    return ask(leading(this.#with), (log, signal) =>
      log.append(encodeBatch(records, producer), {
        subject,
        registersProducer: true,
        sequenceBits,
        signal,
        ...options,
      }),
    );
  }
}
