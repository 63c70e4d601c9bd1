import {
  type ApiChannel,
  ApiError,
  fromStatus,
  growthIn,
  logsV1,
  logV1,
  partitionName,
  partitionOf,
} from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Fleet } from '../fleet.js';
import type { KeyedAppend } from './key-history.js';

export interface KeyedProducerInit {
  readonly name: string;
  readonly log: string;
  readonly count: number;
  /**
   * `told` learns a new count from refusals, as a running SDK does. `asking` asks before each
   * append, as a program that has just started. `kafka` keeps the first count.
   */
  readonly kind: 'told' | 'asking' | 'kafka';
}

export interface KeyedProducerComponents {
  readonly world: World;
  readonly fleet: Fleet;
  readonly sometimes: Sometimes;
}

interface OpenProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  baseSequence: number;
}

const keys = 'abcdefgh'.split('');
const settings = { timeoutMs: 1000 };

/** Appends one record after the other to the partitions of their keys. All producers share keys. */
export class KeyedProducer {
  readonly appends: KeyedAppend[] = [];
  readonly #init: KeyedProducerInit;
  readonly #with: KeyedProducerComponents;
  readonly #open: Map<string, OpenProducer> = new Map();
  #count: number;
  #hurriesUntilMs = 0;

  constructor(init: KeyedProducerInit, components: KeyedProducerComponents) {
    this.#init = init;
    this.#with = components;
    this.#count = init.count;
  }

  /** Makes almost no pauses for a moment, so that appends meet the steps of a growth. */
  hurry(): void {
    this.#hurriesUntilMs = this.#with.world.nowMs + 600;
  }

  /** Produces until the world is healed. */
  async run(): Promise<void> {
    const { name, log, kind } = this.#init;
    const { world, fleet } = this.#with;
    const countOn = (channel: ApiChannel) =>
      channel.client(logsV1.LogsDefinition).countPartitions({ name: log }, settings);
    while (!world.isHealed) {
      if (kind === 'asking') this.#count = Math.max(this.#count, (await fleet.onAnyNode(countOn)).partitions);
      const [key, value, beganMs] = [world.random.pick(keys), `${name} ${this.appends.length}`, world.nowMs];
      let place: Pick<KeyedAppend, 'partition' | 'offset'> | undefined;
      while (place === undefined) place = await this.#append(key, value);
      this.appends.push({ key, value, ...place, beganMs, acknowledgedMs: world.nowMs, isOrdered: kind !== 'kafka' });
      await world.wait(world.nowMs < this.#hurriesUntilMs ? 10 : 300);
    }
  }

  /** @returns `undefined` if the key has moved */
  async #append(key: string, value: string): Promise<Pick<KeyedAppend, 'partition' | 'offset'> | undefined> {
    const { world, fleet, sometimes } = this.#with;
    const partition = partitionOf(key, { count: this.#count, hash: 'crc32' });
    const log = partitionName(this.#init.log, partition);
    const producer = await this.#producerIn(log);
    const allowsMovedKeys = this.#init.kind === 'kafka';
    const record = { key: Buffer.from(key), value: Buffer.from(value) };
    const numbers = { ...producer };
    const send = () =>
      fleet.onAnyNode((channel) => answerTo({ log, allowsMovedKeys, batch: encodeBatch([record], numbers) }, channel));
    let answer = await send();
    // The answer is lost.
    if (world.random.chance(0.2)) answer = await world.wait(200).then(send);
    if (typeof answer === 'number') {
      producer.baseSequence += 1;
      return { partition, offset: answer };
    }
    if (allowsMovedKeys) world.violated("Kafka's batches pass fences", answer.message);
    sometimes.reached('a fence refused a key that had moved');
    this.#count = Math.max(this.#count, growthIn(answer)!.count);
    // A late copy must meet its own sequence.
    this.#open.delete(log);
    // No caller waits for that copy.
    world
      .wait(1500)
      .then(send)
      .catch(() => {});
    return undefined;
  }

  async #producerIn(log: string): Promise<OpenProducer> {
    if (!this.#open.has(log)) {
      const { producerId, epoch } = await this.#with.fleet.onAnyNode((channel) =>
        channel.client(logV1.LogDefinition).openProducer({ log, name: '' }, settings),
      );
      this.#open.set(log, { producerId: Number(producerId), producerEpoch: epoch, baseSequence: 0 });
    }
    return this.#open.get(log)!;
  }
}

/** @returns the offset, or the refusal of a moved key. @throws ApiError all other errors */
async function answerTo(request: logV1.AppendRequest, channel: ApiChannel): Promise<number | ApiError> {
  const stream = channel.client(logV1.LogDefinition).append(settings);
  void stream.write(request);
  for await (const { result } of stream) {
    if (result?.$case === 'appended') return Number(result.value.baseOffset);
    const error = fromStatus(result!.value);
    if (growthIn(error) === undefined) throw error;
    return error;
  }
  throw new ApiError('UNAVAILABLE', 'the stream has ended');
}
