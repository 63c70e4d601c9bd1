import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Sender } from '../../src/append/sender.js';
import { CommitlogError } from '../../src/errors.js';
import { FakeCluster, FakeTransport, settled } from './network.js';

const deadlineMs = 400;
/** Some are too far apart for one batch, unless its base time lies between them. */
const times = [0, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER, 1, 2, 3];

interface Told {
  /** Of its records. Each begins with the number of the record in the run. */
  readonly values: readonly string[];
  readonly isConditional: boolean;
  offset?: number;
  error?: CommitlogError;
  madeMs: number;
  tookMs?: number;
}

/** A sender, and the outcomes that its callers got. */
class Run {
  readonly told: Told[] = [];
  readonly cluster: FakeCluster;
  readonly sender: Sender;

  readonly settleMs: number;
  /** Number of records of all appends. */
  records = 0;

  constructor(seed: number, trouble: number, mode: 'independent' | 'stream', isNamed = false, settleMs = 0) {
    this.settleMs = settleMs;
    this.cluster = new FakeCluster(seed, trouble);
    const transport = new FakeTransport(this.cluster, 'sender');
    const { clock, random } = this.cluster;
    const settings = { deadlineMs, pendingBytesMax: 100_000, mode, isNamed, settleMs };
    this.sender = new Sender(settings, { transport, clock, random, defer: (work) => clock.after(0, work) });
    transport.sender = this.sender;
  }

  append({ bytes, count = 1 }: { bytes: number; count?: number }, expectedOffset?: number, signal?: AbortSignal): void {
    const { clock } = this.cluster;
    const told: Told = {
      values: Array.from({ length: count }, (_, at) => `${this.records + at} `.padEnd(bytes / count, '.')),
      isConditional: expectedOffset !== undefined,
      madeMs: clock.nowMs,
    };
    this.told.push(told);
    this.records += count;
    const time = times[this.told.length % times.length]!;
    const records = told.values.map((value) => ({ value: Buffer.from(value), time }));
    this.sender
      .appendBatch(records, expectedOffset, { signal })
      .then(
        ({ offset }) => {
          told.offset = offset;
        },
        (error: CommitlogError) => {
          told.error = error;
        },
      )
      .finally(() => {
        told.tookMs = clock.nowMs - told.madeMs;
      });
  }

  /** Stops all faults and delivers delayed messages. */
  async heal(): Promise<void> {
    this.cluster.isHealed = true;
    await this.cluster.clock.pass(10_000);
    await settled();
  }

  check(): void {
    const { values } = this.cluster;
    assert.equal(new Set(values).size, values.length, 'a record is in the log twice');
    const places = values.map((value) => Number.parseInt(value, 10));
    const inOrder = places.toSorted((one, other) => one - other);
    assert.deepEqual(places, inOrder, 'the records in the log are out of order');
    const offsets = new Map(values.map((value, offset) => [value, offset]));
    for (const { values: own, offset, error, tookMs } of this.told) {
      const value = own.at(-1)!;
      const last = offsets.get(value);
      const together = own.map((_, at) => (last === undefined ? undefined : last - own.length + 1 + at));
      const found = own.map((each) => offsets.get(each));
      assert.deepEqual(found, together, 'the records of an append are not all in the log, one after the other');
      assert.ok(
        tookMs !== undefined && tookMs <= deadlineMs + this.settleMs + 1,
        `${value} was settled after ${tookMs} ms`,
      );
      if (offset !== undefined) assert.equal(values[offset], value, 'an acknowledged record is not at its offset');
      else {
        assert.ok(error instanceof CommitlogError);
        if (error.outcome === 'not-applied') assert.ok(last === undefined, `${value} is there: ${error.code}`);
        else assert.equal(error.outcome, 'unknown');
      }
    }
  }
}

const step = fc.record({
  waitMs: fc.integer({ min: 0, max: 120 }),
  appends: fc.integer({ min: 1, max: 30 }),
  bytes: fc.constantFrom<number>(20, 300, 9000, 70_000),
  /** Records of each append, which share its bytes. */
  count: fc.constantFrom<number>(1, 1, 2, 5),
  isConditional: fc.boolean(),
  abortAfterMs: fc.option(fc.integer({ min: 0, max: 60 }), { nil: undefined }),
  /** What the client learns about the leader at the end of the step. */
  news: fc.constantFrom(undefined, undefined, 'leaderChanged', 'leaderReady'),
});
/**
 * At the end of a long disturbance the log forgets the producer. The next append must still finish
 * within its own deadline.
 */
const forgottenAfterTrouble = [
  { waitMs: 14, appends: 21, bytes: 20, count: 1, isConditional: true, abortAfterMs: 0 },
  { waitMs: 54, appends: 28, bytes: 20, count: 1, isConditional: false, abortAfterMs: undefined },
  { waitMs: 100, appends: 21, bytes: 20, count: 1, isConditional: false, abortAfterMs: undefined },
  { waitMs: 118, appends: 2, bytes: 20, count: 1, isConditional: false, abortAfterMs: undefined },
  { waitMs: 48, appends: 10, bytes: 20, count: 1, isConditional: false, abortAfterMs: undefined },
  { waitMs: 105, appends: 29, bytes: 20, count: 1, isConditional: false, abortAfterMs: undefined },
].map((step) => ({ ...step, news: undefined }));
const seeds = fc.integer({ min: 0, max: 2 ** 31 });

test('appends each record once, in order, on a network that loses, delays and repeats', async () => {
  const outcomes = { acknowledged: 0, unknown: 0, 'not-applied': 0 };
  const run = fc.property(
    seeds,
    fc.constantFrom(0.02, 0.3, 0.8),
    fc.array(step, { maxLength: 25 }),
    async (seed, trouble, steps) => {
      const run = new Run(seed, trouble, 'independent');
      for (const { waitMs, appends, bytes, count, isConditional, abortAfterMs, news } of steps) {
        for (let at = 0; at < appends; at += 1) {
          const abort = new AbortController();
          if (abortAfterMs !== undefined && at % 3 === 0) run.cluster.clock.after(abortAfterMs, () => abort.abort());
          // Sometimes the current end, sometimes an offset that the log has not reached.
          const expected = run.cluster.values.length + run.cluster.random.below(4);
          run.append({ bytes, count }, isConditional && at % 5 === 0 ? expected : undefined, abort.signal);
        }
        await run.cluster.clock.pass(waitMs);
        if (news !== undefined) run.sender[news]();
      }
      await run.heal();
      run.append({ bytes: 20 });
      await run.heal();
      run.check();
      expect(run.told.at(-1)!.offset, 'a healed cluster takes the next').toBeDefined();
      expect([run.sender.pending, run.sender.pendingBytes], 'nothing is kept').toEqual([0, 0]);
      for (const { offset, error } of run.told) outcomes[offset === undefined ? error!.outcome! : 'acknowledged'] += 1;
    },
  );
  await fc.assert(run, { numRuns: 250, examples: [[1, 0.8, forgottenAfterTrouble]] });
  // Otherwise the run has tested almost nothing.
  for (const count of Object.values(outcomes)) expect(count).toBeGreaterThan(200);
});

test('in stream mode, the log holds all records up to some point', async () => {
  const ends = { whole: 0, cut: 0 };
  const certain = { yes: 0, no: 0 };
  const run = fc.property(
    seeds,
    fc.constantFrom(0.05, 0.4, 0.8),
    fc.boolean(),
    fc.constantFrom(0, 60_000),
    fc.array(step, { maxLength: 25 }),
    async (seed, trouble, isNamed, settleMs, steps) => {
      const run = new Run(seed, trouble, 'stream', isNamed, settleMs);
      for (const { waitMs, appends, bytes, count, news } of steps) {
        for (let at = 0; at < appends; at += 1) run.append({ bytes, count });
        await run.cluster.clock.pass(waitMs);
        if (news !== undefined) run.sender[news]();
      }
      await run.heal();
      run.check();
      const places = run.cluster.values.map((value) => Number.parseInt(value, 10));
      expect(places).toEqual(places.map((_, at) => at));
      // What a program can conclude from the outcomes: all appends up to `atLeast` are in the log,
      // and none from `atMost` on.
      const atLeast = run.told.findLastIndex(({ offset }) => offset !== undefined) + 1;
      const atMost = run.told.findLastIndex(({ error }) => error?.outcome === 'unknown') + 1;
      const recordsOf = (appends: number): number => run.told.slice(0, appends).flatMap(({ values }) => values).length;
      expect(places.length).toBeGreaterThanOrEqual(recordsOf(atLeast));
      expect(places.length).toBeLessThanOrEqual(recordsOf(Math.max(atLeast, atMost)));
      if (settleMs > 0) certain[atMost > atLeast ? 'no' : 'yes'] += 1;
      expect([run.sender.pending, run.sender.pendingBytes], 'nothing is kept').toEqual([0, 0]);
      ends[places.length === run.records ? 'whole' : 'cut'] += 1;
    },
  );
  await fc.assert(run, { numRuns: 250 });
  // With time to settle, the end of the records is nearly always known.
  expect(certain.no * 4).toBeLessThan(certain.yes);
  for (const count of Object.values(ends)) expect(count).toBeGreaterThan(10);
});
