import { sleep } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import { expect, test, vi } from 'vitest';
import { unobserved } from '../../src/connection/consumer-observer.js';
import { CommitlogError, type Consumer, text } from '../../src/index.js';
import { ModelWorld } from './model.js';

const logs = ['jobs/a', 'jobs/b', 'jobs/c'];
const endOffset = 6;
const modes = ['run', 'runBatches', 'transform', 'loop'] as const;
const places = [
  'program',
  'handler',
  'assigned',
  'revoked',
  'skipped',
  'progress',
  'retry',
  'deadLetter',
  'error',
] as const;

/** Makes random calls of a consumer, and compares all that follows with a small model. */
class Trial {
  readonly history: string[] = [];
  /** Collected, because the consumer would catch a failed assertion. */
  readonly problems: string[] = [];
  readonly #world = new ModelWorld();
  readonly #mode: (typeof modes)[number];
  readonly #random: SeededRandom;
  readonly #consumer: Consumer<string>;
  #isCalm = false;
  #epoch = 0;
  // The model.
  #isStarted = false;
  #isClosing = false;
  #isClosed = false;
  readonly #paused = new Set<string>();
  /** For each log of the consumer: the offset that its handler must get next. */
  readonly #held = new Map<string, { next: number; isSought: boolean }>();

  constructor(mode: (typeof modes)[number], seed: number) {
    this.#mode = mode;
    this.#random = new SeededRandom(seed);
    for (const log of logs) {
      this.#world.put(log, ...Array.from({ length: endOffset }, () => 'job'));
      this.#assign(log);
    }
    this.#consumer = this.#world.consumer({
      ...{ logs: 'jobs/*', maxAttempts: 2 },
      on: {
        assigned: (log) => {
          this.#held.set(log, { next: 0, isSought: false });
          this.#call('assigned');
        },
        revoked: (log, cursor) => {
          const { next, isSought } = this.#held.get(log) ?? {};
          this.#check(!isSought || cursor === next, `${log} ends at ${cursor} after a seek to ${next}`);
          this.#held.delete(log);
          this.#call('revoked');
        },
        deadLetter: ({ log, offset }) => {
          this.#processed(log, offset + 1);
          this.#call('deadLetter');
        },
        error: ({ code, message }) => {
          // The consumer says that a seek came too late.
          if (code === 'OFFSET_OUT_OF_RANGE') this.#held.delete(logs.find((log) => message.includes(log))!);
          this.#call('error');
        },
        skipped: () => this.#call('skipped'),
        progress: () => this.#call('progress'),
        retry: () => this.#call('retry'),
      },
    });
  }

  async run(): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    for (let step = 0; step < 25; step += 1) {
      if (step === 2) this.#start();
      this.#call('program');
      if (random.chance(0.3)) await world.pass(random.pick([0, 10, 300]));
      if (!random.chance(0.15)) continue;
      if (random.chance(0.5)) this.#assign(random.pick(logs));
      else if (this.#held.size > 0) world.trouble = new CommitlogError('UNAVAILABLE', 'down', { retryable: true });
      await world.pass(1000);
      world.trouble = undefined;
      await world.pass(2000);
    }
    this.#isCalm = true;
    await world.pass(5000);
    this.#check(this.#isClosed === this.#isClosing, 'close() did not end');
    this.#check(this.#consumer.logs.length === (this.#isClosed ? 0 : logs.length), 'wrong number of logs');
    for (const { log, cursor } of this.#consumer.logs) {
      const expected = this.#paused.has(log) ? this.#held.get(log)!.next : endOffset;
      this.#check(cursor === expected, `${log} rests at ${cursor}, expected ${expected}`);
    }
  }

  /** As a reset to the start does. */
  #assign(log: string): void {
    this.#epoch += 1;
    this.#world.assign(log, { epoch: this.#epoch, resetEpoch: this.#epoch });
    this.#world.assigned.at(-1)!.skipped = 1n;
  }

  #call(place: (typeof places)[number]): void {
    const random = this.#random;
    if (this.#isCalm || (place !== 'program' && random.chance(0.7))) return;
    const call = random.chance(0.02) ? 'close' : random.pick(['pause', 'resume', 'resume', 'seek', 'seek', 'start']);
    const log = random.pick([...logs, ...logs, undefined, undefined, 'jobs/*', 'other']);
    const offset = random.below(endOffset + 1);
    this.history.push(`${place}: ${call} ${log} ${offset}`);
    if (call === 'start') this.#start();
    else if (call === 'close') this.#close();
    else if (call === 'seek') this.#seek(log!, offset);
    else this.#setPaused(call === 'pause' ? 'pause' : 'resume', log);
    for (const each of this.#consumer.logs) {
      this.#check(each.isPaused === this.#paused.has(each.log), `isPaused of ${each.log} is wrong`);
    }
  }

  #setPaused(call: 'pause' | 'resume', log: string | undefined): void {
    const code = codeOf(() => this.#consumer[call](log));
    this.#check((code === undefined) === (log === undefined || logs.includes(log)), `${call} gave ${code}`);
    for (const each of log === undefined ? logs : [log]) this.#paused[call === 'pause' ? 'add' : 'delete'](each);
  }

  #seek(log: string, offset: number): void {
    const held = this.#held.get(log);
    if (codeOf(() => this.#consumer.seek(log, offset)) !== undefined) {
      this.#check(held === undefined, 'a valid seek was refused');
    } else if (held === undefined) this.#check(false, 'a seek without effect was accepted');
    else Object.assign(held, { next: offset, isSought: true });
  }

  #close(): void {
    this.#isClosing = true;
    void this.#consumer.close().then(() => {
      this.#isClosed = true;
    });
  }

  #start(): void {
    const whenOpen = this.#isStarted ? 'INVALID_ARGUMENT' : undefined;
    const expected = this.#isClosing ? 'CLOSED' : whenOpen;
    this.#isStarted = true;
    this.#consume().then(
      () => this.#check(expected === undefined && this.#isClosing, 'the consumer ended by itself'),
      ({ code, message }) => this.#check(expected !== undefined && code === expected, message),
    );
  }

  async #consume(): Promise<void> {
    const consumer = this.#consumer;
    const one = ({ offset }: { offset: number }, { log }: { log: string }) => this.#handle(log, offset, offset + 1);
    if (this.#mode === 'run') return await consumer.run(one);
    if (this.#mode === 'transform') return await consumer.transform({ to: 'out', codec: text() }, one);
    if (this.#mode === 'runBatches') {
      return await consumer.runBatches((batch, { log }) => this.#handle(log, batch.firstOffset, batch.nextOffset));
    }
    for await (const record of consumer) {
      await one(record, record);
      record.ack();
    }
  }

  async #handle(log: string, offset: number, nextOffset: number): Promise<{ value: string }> {
    const held = this.#held.get(log)!;
    this.history.push(`${log} gets ${offset}`);
    this.#check(!this.#paused.has(log) && !this.#isClosing, 'a handler started after pause() or close()');
    this.#check(offset === held.next, `expected offset ${held.next}`);
    held.isSought = false;
    this.#call('handler');
    if (this.#random.chance(0.3)) await sleep(20, this.#world.clock);
    const hasBadRecord = log === logs[0] && nextOffset === endOffset;
    if (this.#mode !== 'loop' && (hasBadRecord || (!this.#isCalm && this.#random.chance(0.2))))
      throw new Error('failed');
    this.#processed(log, nextOffset);
    return { value: 'result' };
  }

  #processed(log: string, nextOffset: number): void {
    const held = this.#held.get(log)!;
    if (!held.isSought) held.next = nextOffset;
  }

  #check(isRight: boolean, problem: string): void {
    if (!isRight) this.problems.push(`${problem}, after: ${this.history.slice(-8).join('; ')}`);
  }
}

function codeOf(call: () => void): string | undefined {
  try {
    call();
    return undefined;
  } catch (error) {
    return (error as CommitlogError).code;
  }
}

test.each(modes)('every call takes effect or throws, in random sequences: %s', async (mode) => {
  const reached = new Set<string>();
  for (let seed = 1; seed <= 30; seed += 1) {
    const trial = new Trial(mode, seed);
    await trial.run();
    expect(trial.problems[0], `seed ${seed}`).toBeUndefined();
    for (const line of trial.history) reached.add(line.split(':')[0]!);
  }
  expect(places.filter((place) => !reached.has(place))).toEqual(mode === 'loop' ? ['retry', 'deadLetter'] : []);
});

test('a late ack() or resume() is reported once, and does not throw', async () => {
  const world = new ModelWorld();
  world.assign('orders');
  world.put('orders', 'tea');
  const errors: string[] = [];
  const consumer = world.consumer({ on: { error: ({ message }) => void errors.push(message) } });
  const records = consumer[Symbol.asyncIterator]();
  const [{ value: record }] = await Promise.all([records.next(), world.pass(10)]);
  void records.next();
  world.assigned = [];
  await world.pass(1000);
  record!.ack();
  expect(errors).toEqual([expect.stringContaining('its record comes again')]);
  await consumer.close();
  const warn = vi.spyOn(unobserved, 'warn');
  record!.ack();
  consumer.resume();
  consumer.resume();
  expect(errors).toHaveLength(1);
  expect(warn.mock.calls).toMatchObject([[{ code: 'CLOSED' }]]);
  warn.mockRestore();
});

test.each(['pause', 'resume'] as const)('%s() refuses a name that cannot match', (call) => {
  const consumer = new ModelWorld().consumer({ logs: 'jobs/*' });
  expect(() => consumer[call]('other')).toThrow("log: expected the name of one log that matches jobs/*, got 'other'");
});
