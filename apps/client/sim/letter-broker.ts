import { ApiError } from '@commitlog/api';
import type { DeadLettersComponents } from '@commitlog/groups';
import { earlierLetterHeader, producerIdOf, records } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { History } from './history.js';
import { type LogModel, type OpenedProducer, placeOf } from './log-model.js';
import type { Logs } from './logs.js';
import type { Plan } from './plan.js';
import type { SimulatedProcess } from './process.js';

interface LetterBrokerComponents {
  readonly world: World<Plan>;
  readonly history: History;
  readonly sometimes: Sometimes;
  readonly logs: Logs;
}

interface Call {
  readonly logId: string;
}

/** Maximum delay of an append whose outcome is unknown, in ms. */
const lateMsMax = 8000;

/** The catalog and the broker of one server, as far as dead letters and their replays use them. */
export class LetterBroker {
  readonly #process: SimulatedProcess;
  readonly #with: LetterBrokerComponents;
  /** The id of each is its position, from 1. */
  readonly #producers: { readonly name: string; readonly opened: OpenedProducer; last?: Promise<object> }[] = [];

  constructor(process: SimulatedProcess, components: LetterBrokerComponents) {
    this.#process = process;
    this.#with = components;
  }

  get components(): Pick<DeadLettersComponents, 'catalog' | 'broker'> {
    const { logs } = this.#with;
    const catalog = {
      find: async (name: string) => {
        const log = logs.all.find((each) => each.name === name);
        return log && { log: { id: log.id, settings: {} } };
      },
      openDeadLetters: (logId: string) =>
        this.#ask(
          { logId },
          ({ name }) => logs.all.find((log) => log.deadLettersOf === logId) ?? logs.create(`${name}.dead`, logId),
        ),
    };
    return { catalog, broker: { session: () => this } } as unknown as LetterBroker['components'];
  }

  bounds(call: Call): Promise<object> {
    return this.#ask(call, ({ start, end }) => ({ startOffset: start, endOffset: end }));
  }

  async *read(call: Call, { from }: { readonly from: { readonly offset: number } }): AsyncIterable<object> {
    const batches = await this.#ask(call, (log) => log.batchesFrom(from.offset).slice(0, 3));
    yield { bytes: Buffer.concat(batches.map(({ bytes }) => bytes)), nextOffset: batches.at(-1)?.nextOffset };
  }

  openProducer(call: Call, { name }: { readonly name: string }): Promise<object> {
    return this.#ask(call, (log) => ({
      producerId: this.#producers.push({ name, opened: log.openProducer(name) }),
      producerEpoch: 0,
    }));
  }

  /** A log stores the batches of a producer in their order, and none after a missing one. */
  append(call: Call, batch: Buffer): Promise<object> {
    const producer = this.#producers[producerIdOf(batch) - 1];
    if (producer === undefined) return this.#append(call, batch);
    const before = producer.last;
    producer.last = before === undefined ? this.#append(call, batch) : before.then(() => this.#append(call, batch));
    return producer.last;
  }

  async #append(call: Call, batch: Buffer): Promise<object> {
    const { world, sometimes } = this.#with;
    const append = (): Promise<object> => this.#ask(call, (log) => ({ baseOffset: this.#store(log, batch) }));
    if (world.isHealed || !world.random.chance(2 * world.plan.lossRate)) return await append();
    sometimes.reached('the outcome of a letter was unknown');
    // The caller gets no answer, also if the append is refused.
    world.clock.after(world.random.pick([0, world.random.below(lateMsMax)]), () => void append().catch(() => {}));
    throw new ApiError('OUTCOME_UNKNOWN', 'the leader has changed');
  }

  close(): void {}

  #store(log: LogModel, batch: Buffer): number {
    const { history, sometimes } = this.#with;
    const letters = [...records(batch)];
    const producer = this.#producers[producerIdOf(batch) - 1];
    try {
      if (producer === undefined) log.append(letters);
      else log.appendAs(producer.name, producer.opened, letters);
    } catch (error) {
      sometimes.reached('a late letter was fenced');
      throw new ApiError('PRODUCER_FENCED', (error as Error).message);
    }
    for (const letter of letters) {
      const { logId, offset } = placeOf(letter.value);
      history.buried(
        logId,
        offset,
        letter.headers.some(({ key }) => key === earlierLetterHeader),
      );
      history.letters.written(letter, log.end - 1);
    }
    return log.end - 1;
  }

  /** A call that was sent takes effect even if its server dies. */
  #ask<T>({ logId }: Call, answer: (log: LogModel) => T): Promise<T> {
    const { world, logs } = this.#with;
    const answered = world.wait(world.plan.networkMsMax).then(() => {
      const log = logs.all.find(({ id }) => id === logId);
      if (log === undefined) throw new ApiError('LOG_NOT_FOUND', `there is no log with the id ${logId}`);
      return answer(log);
    });
    return this.#process.hear(answered);
  }
}
