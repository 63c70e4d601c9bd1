import { encodeBatch } from '@commitlog/record';
import { ask, type CallerComponents, leading } from '../src/conformance/caller.js';
import { valuesOf } from '../src/conformance/index.js';
import { type OpenedProducer, type ProducerExpirySettings, ReplicatedLogError } from '../src/index.js';

const lifetimeMs = 400;

/** In place of an hour and a day, so that producers expire many times in a run. */
export const shortExpiry: ProducerExpirySettings = { temporaryMs: lifetimeMs, kafkaMs: lifetimeMs, graceMs: 50 };

/**
 * A client of the SDK or of Kafka that pauses for about as long as the log remembers its producer,
 * and repeats each batch, as if the answer were lost. `History` finds a batch that is stored twice.
 */
export class ReturningProducer {
  readonly #name: string;
  readonly #kafkaId: number | undefined;
  readonly #with: CallerComponents;
  isDone = false;

  /** @param kafkaId from `randomProducerId`. Without one, it opens temporary producers */
  constructor(name: string, kafkaId: number | undefined, components: CallerComponents) {
    this.#name = name;
    this.#kafkaId = kafkaId;
    this.#with = components;
  }

  async run(): Promise<void> {
    for (let session = 0; this.#hasMore; session += 1) {
      await this.#with.world.pause(100);
      const producer = await this.#open(session);
      if (producer === undefined) continue;
      let sequence = 0;
      while (await this.#deliver(`${this.#name}.${session}#${sequence}`, producer, sequence)) sequence += 1;
    }
    this.isDone = true;
  }

  get #hasMore(): boolean {
    return !this.#with.history.isClosed && !this.#with.world.isHealed;
  }

  async #open(session: number): Promise<OpenedProducer | undefined> {
    if (this.#kafkaId !== undefined) return { producerId: this.#kafkaId, producerEpoch: session };
    const options = { name: this.#name, isTemporary: true };
    const answer = await ask(leading(this.#with), (log, signal) => log.openProducer({ ...options, signal }));
    return typeof answer === 'string' || answer instanceof ReplicatedLogError ? undefined : answer;
  }

  /** Sends a batch until it is acknowledged twice. Returns whether the producer can go on. */
  async #deliver(name: string, producer: OpenedProducer, baseSequence: number): Promise<boolean> {
    const { world, history, sometimes } = this.#with;
    const isKafka = this.#kafkaId !== undefined;
    const records = valuesOf(name, 1, 20).map((value) => ({ value: Buffer.from(value) }));
    const options = { registersProducer: isKafka, beginsAnywhere: isKafka };
    let appendedMs: number | undefined;
    for (let attempt = 0; this.#hasMore; attempt += 1) {
      await world.pause(world.random.chance(0.4) ? 3 * lifetimeMs : 100);
      const answer = await ask(leading(this.#with), (log, signal) =>
        log.append(encodeBatch(records, { ...producer, baseSequence }), { ...options, signal }),
      );
      if (typeof answer === 'string') continue;
      if (!(answer instanceof ReplicatedLogError)) {
        history.acknowledged(name, 1, answer);
        if (appendedMs !== undefined) return true;
        appendedMs = answer.appendTime;
      } else if (['unknown-producer', 'sequence-stale', 'sequence-gap'].includes(answer.code)) {
        const isEarly = appendedMs !== undefined && world.clock.wallMs() <= appendedMs + lifetimeMs;
        if (isEarly || (isKafka && attempt === 0)) world.violated('exactly once', `${name} was told ${String(answer)}`);
        sometimes.reached(
          isKafka ? 'the retry of an expired Kafka producer was refused' : 'a temporary producer expired',
        );
        return false;
      }
    }
    return false;
  }
}
