import assert from 'node:assert/strict';
import { compressBatch, encodeBatch } from '@commitlog/record';
import { KeyedLogs, keyed, textOf } from '@commitlog/replicated-log/test/compaction/keyed-logs.js';
import { Transactional } from '@commitlog/replicated-log/test/transactions/transactional.js';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { IndexedNode } from './indexed-node.js';

const keys = 'abcdefghijkl'.split('');
const member = fc.nat(2);
const change = fc.tuple(fc.constantFrom(...keys), fc.constantFrom('=value', '=value', ''));
const text = fc.array(change, { minLength: 1, maxLength: 12 }).map((all) => all.map((each) => each.join('')).join(' '));
const step = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('write'), text, isCompressed: fc.boolean() }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('commit', 'abort'), text, plain: text }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('compact'), text }) },
  fc.record({ kind: fc.constant('trim'), percent: fc.nat(100), isExact: fc.boolean() }),
  fc.record({ kind: fc.constant('restart'), member }),
  fc.record({ kind: fc.constant('damage'), word: fc.nat(), bit: fc.nat(31) }),
);
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** Three members of a compacted log, whose indexes outlive them, as those of a node do. */
class Run {
  readonly logs = new KeyedLogs('lookups');
  readonly node: IndexedNode;
  readonly #producer = new Transactional(this.logs, () => this.logs.logs.find((log) => log!.member.isLeader)!, 'p');

  constructor(bytesMax: number | undefined) {
    this.node = new IndexedNode(this.logs.clock, bytesMax);
    this.logs.policy = { minAgeMs: 0, tombstoneMs: 0 };
  }

  async take(step: Step): Promise<void> {
    const { logs, node } = this;
    const leader = await logs.leading();
    switch (step.kind) {
      case 'write': {
        const batch = encodeBatch(keyed(step.text));
        await logs.settled(leader.append(step.isCompressed ? compressBatch(batch) : batch));
        return;
      }
      case 'commit':
      case 'abort': {
        await this.#producer.begin(step.text);
        await logs.write(step.plain);
        // An index that is updated now must stop before the open transaction.
        for (const log of logs.logs) node.indexes.use('state', log!, 0);
        const waiting = keys.map((key) => node.find(leader, key));
        await logs.pass(10);
        await this.#producer.mark(step.kind);
        return assert.deepEqual(await logs.settled(Promise.all(waiting)), await this.#scanned(await logs.leader()));
      }
      case 'compact':
        // The indexes have not read these records when the run removes some of them.
        await logs.write(step.text);
        await logs.compact();
        return;
      case 'trim':
        await logs.settled(leader.trim(Math.floor((leader.endOffset * step.percent) / 100), step));
        return;
      case 'restart':
        await logs.cutPower(step.member);
        await logs.start(step.member);
        return await logs.settle();
      case 'damage':
        for (const words of node.memory) words[step.word % words.length]! ^= 1 << step.bit;
    }
  }

  /** @returns the mean number of ranges that a lookup has read */
  async compare(at: number): Promise<number> {
    const { logs, node } = this;
    const scansBefore = node.scans;
    const found = await logs.settled(Promise.all(keys.map((key) => node.find(logs.logs[at]!, key))));
    assert.deepEqual(found, await this.#scanned(at));
    return (node.scans - scansBefore) / keys.length;
  }

  async #scanned(at: number): Promise<(string | undefined)[]> {
    const all = (await this.logs.settled(textOf(this.logs.logs[at]!, { linearizable: true }))).split(' ');
    return keys.map((key) => all.findLast((record) => record.split(/[:=]/)[1] === key));
  }
}

it('answers as a scan does, across changes of the log and damage to its index', async () => {
  const met = { damage: 0, fullMemory: 0, expiredTombstones: 0 };
  // The small limit is enough for a few keys of one member.
  const bytesMax = fc.constantFrom(undefined, undefined, 16 * 1024 + 300);
  const steps = fc.array(fc.tuple(step, fc.subarray([0, 1, 2])), { minLength: 5, maxLength: 20, size: 'max' });
  const property = fc.property(bytesMax, steps, async (bytesMax, steps) => {
    const run = new Run(bytesMax);
    const { logs, node } = run;
    await logs.startAll();
    for (const [step, members] of steps) {
      await run.take(step);
      for (const at of members) await run.compare(at);
    }
    // The first round finds any damage, and the second one rebuilds the index.
    for (let round = 0; round < 2; round += 1) await run.compare(0);
    const scansPerKey = await run.compare(0);
    // A read of a trimmed record is repeated from the start.
    const scansMax = logs.logs[0]!.firstOffset > 0 ? 2 : 1;
    expect(scansPerKey).toBeLessThanOrEqual(bytesMax === undefined ? scansMax : Number.POSITIVE_INFINITY);
    met.damage += node.warnings.filter((warning) => warning.includes('damaged')).length;
    met.fullMemory += node.warnings.filter((warning) => warning.includes('full')).length;
    const slices = await logs.settled(Array.fromAsync(logs.logs[0]!.read({ from: 'start' })));
    if (slices[0]?.compaction?.purgedOffset) met.expiredTombstones += 1;
    node.indexes.stop();
    await logs.finish();
  });
  await fc.assert(property, { numRuns: 30 });
  expect(Object.entries(met).filter(([, count]) => count === 0)).toEqual([]);
});
