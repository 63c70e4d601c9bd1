import { compressBatch, encodeBatch, nullHeader, type RecordInput, sourceHeaderOf } from '@commitlog/record';
import { acknowledgedMin, ask, type LogMember } from '../../src/conformance/index.js';
import { type OpenedProducer, ReplicatedLogError } from '../../src/index.js';
import type { Checks } from './checked-read.js';

/** Each value that is not empty begins with a unique tag, by which it is found in files. */
export const tagPattern: RegExp = /<[0-9a-z]{12}>/g;

const recordsMax = 5;

/** Sets and deletes keys, and repeats each batch until it is acknowledged. */
export class KeyWriter {
  readonly #name: string;
  readonly #isTransform: boolean;
  readonly #leading: () => LogMember;
  readonly #with: Checks;
  #producer: OpenedProducer | undefined;
  #sequence = 0;
  isDone = false;

  /**
   * @param init.isTransform its batches end with a source header, and it pauses for so long that
   * others replace its last record
   */
  constructor(
    init: { readonly name: string; readonly isTransform: boolean },
    { leading, ...checks }: Checks & { readonly leading: () => LogMember },
  ) {
    this.#name = init.name;
    this.#isTransform = init.isTransform;
    this.#leading = leading;
    this.#with = checks;
  }

  async run(): Promise<void> {
    const { world, model } = this.#with;
    while (!world.isHealed || model.acknowledgedCount < acknowledgedMin) {
      await world.pause(this.#isTransform ? 4000 : 120);
      if (world.random.chance(this.#isTransform ? 0.3 : 0.02)) this.#producer = undefined;
      await this.write();
    }
    this.isDone = true;
  }

  /** Appends one batch. */
  async write(): Promise<void> {
    const { world, model } = this.#with;
    const records = Array.from({ length: 1 + world.random.below(recordsMax) }, () => this.#record());
    const isCompressed = world.random.chance(0.3);
    for (; ; await world.wait(200)) {
      this.#producer ??= await this.#open();
      if (this.#producer === undefined) continue;
      const batch = encodeBatch(records, { ...this.#producer, baseSequence: this.#sequence });
      const answer = await ask(this.#leading(), (log, signal) =>
        log.append(isCompressed ? compressBatch(batch) : batch, { signal }),
      );
      if (answer instanceof ReplicatedLogError) this.#requirePassing(answer);
      if (typeof answer === 'string' || answer instanceof ReplicatedLogError) continue;
      // A batch may be acknowledged before any member has applied it.
      while (model.endOffset <= answer.baseOffset) await world.wait(20);
      const isThere = records.every(({ key, value }, at) => {
        const original = model.records[answer.baseOffset + at];
        return original?.key === key?.toString() && (original?.value ?? '') === value.toString();
      });
      if (!isThere) world.violated('one place', `a batch of ${this.#name} is not at ${answer.baseOffset}`);
      this.#sequence += records.length;
      model.acknowledgedCount += 1;
      return;
    }
  }

  async #open(): Promise<OpenedProducer | undefined> {
    const { world, model } = this.#with;
    const answer = await ask(this.#leading(), (log, signal) => log.openProducer({ name: this.#name, signal }));
    if (typeof answer === 'string' || answer instanceof ReplicatedLogError) return undefined;
    const expected = model.lastOffsetOf(answer.producerId);
    if (answer.lastOffset !== expected) {
      world.violated('exactly once', `the last record of ${this.#name} is at ${expected}, not ${answer.lastOffset}`);
    }
    this.#sequence = 0;
    return answer;
  }

  #requirePassing(error: ReplicatedLogError): void {
    if (!['fenced', 'unknown-producer', 'sequence-gap', 'sequence-stale', 'invalid'].includes(error.code)) return;
    this.#with.world.violated('exactly once', `${this.#name} was told ${String(error)}`);
  }

  #record(): RecordInput {
    const { world } = this.#with;
    const { random } = world;
    const time = world.clock.wallMs() - random.below(1000);
    const headers = [
      ...(random.chance(0.2) ? [{ key: 'note', value: Buffer.from(this.#name) }] : []),
      ...(this.#isTransform ? [sourceHeaderOf('input', random.below(1000), 1)] : []),
    ];
    const tagged = `<${this.#word(12)}>`.padEnd(random.below(world.plan.valueBytesMax / 2), '.');
    // A log may have records without keys from before it was compacted.
    if (random.chance(0.01)) return { time, headers, value: Buffer.from(tagged) };
    const key = Buffer.from(this.#key());
    if (random.chance(0.25)) return { time, key, headers: [...headers, { key: nullHeader }], value: Buffer.alloc(0) };
    return { time, key, headers, value: Buffer.from(random.chance(0.03) ? '' : tagged) };
  }

  /** Keys are written often, rarely or once. One is empty, and many begin with another one. */
  #key(): string {
    const { world, plan } = this.#with;
    const { random } = world;
    if (random.chance(0.03)) return this.#word(8);
    const number = random.below(1 + random.below(plan.keys));
    return number === 0 ? '' : number.toString(3);
  }

  #word(length: number): string {
    return Array.from({ length }, () => this.#with.world.random.below(36).toString(36)).join('');
  }
}
