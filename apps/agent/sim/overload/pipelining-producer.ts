import { manyLogsV1 } from '@commitlog/api';
import { encodeBatch, records } from '@commitlog/record';
import type { World } from '@commitlog/simulation/cluster';
import type { SimulatedNode } from '../node.js';
import type { Writer } from '../operations/writer.js';

export interface PipeliningProducerComponents {
  readonly world: World;
  /** The producer stays with this node, also if another one leads its log. */
  readonly node: SimulatedNode;
}

const inFlightMax = 6;
const batchesMax = 150;

/**
 * A producer without an id, as most of Kafka's clients are by default. It keeps several batches in
 * flight, and sends a refused one again behind the later ones.
 */
export class PipeliningProducer {
  readonly #name: string;
  readonly #log: Writer;
  readonly #with: PipeliningProducerComponents;
  #count = 0;

  constructor(name: string, log: Writer, components: PipeliningProducerComponents) {
    this.#name = name;
    this.#log = log;
    this.#with = components;
  }

  /** Produces until the world is healed, and resolves when all batches are acknowledged. */
  async run(): Promise<void> {
    const { world, node } = this.#with;
    const stream = node.channel.client(manyLogsV1.ManyLogsDefinition).appendMany({ timeoutMs: 120_000 });
    const send = (number: bigint): void => {
      const value = Buffer.from(`${this.#name} ${number}`.padEnd(world.random.pick([20, 20, 600])));
      void stream.write({
        number,
        action: { $case: 'append', value: { log: this.#log.name, batch: encodeBatch([{ value }]) } },
      });
    };
    while (this.#count < inFlightMax) send(BigInt(this.#count++));
    let unanswered = inFlightMax;
    for await (const { number, result } of stream) {
      await world.wait(40);
      if (result?.$case !== 'appended') send(number);
      else if (!world.isHealed && this.#count < batchesMax) send(BigInt(this.#count++));
      else if (--unanswered === 0) stream.end();
    }
  }

  async check(): Promise<void> {
    const stored = (await this.#log.read())
      .flatMap((batch) => [...records(batch)].map(({ value }) => `${value}`.trim().split(' ')))
      .flatMap(([name, number]) => (name === this.#name ? [Number(number)] : []));
    if (stored.length === this.#count && stored.every((number, at) => number === at)) return;
    const found = `"${this.#log.name}" has these of the ${this.#count} batches of ${this.#name}: ${stored.join(' ')}`;
    this.#with.world.violated('without a fault, each batch is stored once and in order', found);
  }
}
