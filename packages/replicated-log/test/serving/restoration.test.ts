import { appendTimeOf, baseOffsetOf, batches, blankOf, encodeBatch, stampBatch, termOf } from '@commitlog/record';
import { batchWithin } from '@commitlog/record/format';
import { describe, expect, test, vi } from 'vitest';
import type { ReadFrom, ReplicatedLog } from '../../src/index.js';
import { Restoration } from '../../src/serving/restoration.js';
import { LogState } from '../../src/state/log-state.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

/** A batch of two records from a former log, whose time is its offset. */
function stamped(baseOffset: number, appendTime = baseOffset): Buffer {
  const batch = batchOf([`at ${baseOffset}`, 'next']);
  stampBatch(batch, { index: 77, term: 5000, baseOffset, appendTime });
  return batch;
}

async function stampsIn(log: ReplicatedLog, from: ReadFrom = 'start') {
  const found: Buffer[] = [];
  for await (const { bytes } of log.read({ from })) found.push(...batches(Buffer.from(bytes)));
  return {
    offsets: found.map((batch) => baseOffsetOf(batch)),
    times: found.map((batch) => appendTimeOf(batch)),
    terms: found.map((batch) => termOf(batch)),
  };
}

const kinds = {
  plain: { offsets: [10, 12, 14, 16], settings: {} },
  compacted: {
    offsets: [11, 20, 30, 40],
    settings: { isCompacted: true, historyEnd: { nextOffset: 42, appendTime: 40 } },
  },
};

describe.each(['plain', 'compacted'] as const)('a %s log', (kind) => {
  const { offsets, settings } = kinds[kind];
  const endOffset = offsets.at(-1)! + 2;
  const stepOf = (from: number, to: number) => ({
    batches: Buffer.concat(offsets.slice(from, to).map((offset) => stamped(offset))),
    fromOffset: from === 0 ? 0 : offsets[from - 1]! + 2,
    endOffset,
  });
  const started = async (more = {}): Promise<Logs> => {
    const logs = new Logs(`restore ${kind}`, { firstOffset: 10, ...settings, ...more });
    logs.isRestoring = true;
    await logs.pass(1000);
    return await logs.startAll();
  };

  test('keeps offsets and times through lost answers and power cuts', async () => {
    const logs = await started();
    const first = await logs.leader();
    await logs.settled(logs.logs[first]!.restore(stepOf(0, 1)));
    logs.cutOffBeforeItHears(first);
    logs.logs[first]!.restore(stepOf(1, 2)).catch(() => {});
    await logs.leader(first);
    await logs.until('the leader steps down', () => !logs.logs[first]!.member.isLeader);
    await expect(logs.settled(logs.logs[first]!.restore(stepOf(1, 2)))).rejects.toMatchObject({ code: 'not-leader' });
    logs.heal();
    for (const at of [0, 1, 2]) await logs.cutPower(at);
    await logs.startAll();
    expect(await logs.settled((await logs.leading()).restore(stepOf(1, 4)))).toBe(endOffset);
    logs.isRestoring = false;
    const { baseOffset, appendTime } = await logs.settled((await logs.leading()).append(batchOf(['new'])));
    expect([baseOffset, appendTime > 1000]).toEqual([endOffset, true]);
    await logs.settle();
    for (const log of logs.logs) {
      const { terms, ...found } = await logs.settled(stampsIn(log!));
      expect(found).toEqual({ offsets: [...offsets, endOffset], times: [...offsets, appendTime] });
      expect(terms).toEqual(terms.toSorted((one, other) => one - other));
      expect((await logs.settled(stampsIn(log!, { time: offsets[2]! }))).offsets[0]).toBe(offsets[2]);
      expect(log!.firstOffset).toBe(10);
    }
    expect(logs.failures).toEqual([]);
  });

  test('stores each record once if steps overlap, or come late', async () => {
    const logs = await started();
    const leader = await logs.leading();
    const steps = [stepOf(2, 3), stepOf(0, 2), stepOf(0, 3), stepOf(1, 4), stepOf(0, 4)];
    const ends = await logs.settled(Promise.all(steps.map((step) => leader.restore({ ...step, isClosed: true }))));
    expect(ends).toEqual([10, offsets[1]! + 2, offsets[2]! + 2, endOffset, endOffset]);
    await logs.settle();
    expect([(await logs.settled(valuesIn(leader))).length, leader.isClosed]).toEqual([8, true]);
  });

  test('splits batches above the record limit, and continues within one', async () => {
    let limit = batchOf(['at 10']).length - 1;
    const logs = await started({ appendBytesMax: () => limit });
    const leader = await logs.leading();
    await expect(logs.settled(leader.restore(stepOf(0, 4)))).rejects.toMatchObject({
      code: 'too-large',
      message: expect.stringContaining(`the record at offset ${offsets[0]} `),
    });
    limit += 1;
    await logs.settled(
      leader.restore({ ...stepOf(0, 1), batches: batchWithin(stamped(offsets[0]!), 0, offsets[0]! + 1) }),
    );
    expect(await logs.settled(leader.restore(stepOf(0, 4)))).toBe(endOffset);
    await logs.settle();
    expect((await logs.settled(stampsIn(leader))).offsets).toEqual(offsets.flatMap((offset) => [offset, offset + 1]));
    expect(await logs.settled(valuesIn(leader))).toEqual(
      offsets.flatMap((offset) => [`${offset} at ${offset}`, `${offset + 1} next`]),
    );
  });

  test('refuses batches that overlap, pass the end, are damaged, or have a wrong time or a producer', async () => {
    const logs = await started();
    const leader = await logs.leading();
    const [first, second] = offsets as [number, number];
    const damaged = stamped(second).fill(0, 70, 80);
    const late = stamped(second, kind === 'plain' ? 2 ** 50 : 41);
    const ofProducer = encodeBatch([{ value: Buffer.from('a') }], { producerId: 7, producerEpoch: 1, baseSequence: 0 });
    stampBatch(ofProducer, { index: 77, term: 5000, baseOffset: second, appendTime: second });
    for (const wrong of [late, ofProducer, stamped(first + 1), stamped(second, 1), stamped(endOffset), damaged]) {
      const step = { batches: Buffer.concat([stamped(first), wrong]), fromOffset: 0, endOffset };
      await expect(logs.settled(leader.restore(step))).rejects.toThrow(/expected|checksum/);
    }
    expect(await logs.settled(leader.restore(stepOf(0, 0)))).toBe(10);
  });
});

test('appends no blank that the leader of another term may have appended', async () => {
  const group = { isLeader: true, leader: null, term: 1, propose: vi.fn<() => never>() };
  const append = vi.fn<() => never>();
  const restoration = new Restoration({
    ...{ group, state: new LogState(), appender: { append }, format: { keepTime: () => {} } },
    ...{
      clock: { wallMs: () => 0 },
      bytesMax: () => 1000,
      confirm: async () => void Object.assign(group, { term: 3 }),
    },
  });
  const step = restoration.step({ batches: blankOf(stamped(0)), fromOffset: 0, endOffset: 2 });
  await expect(step).rejects.toMatchObject({ code: 'not-leader' });
  expect(append).not.toHaveBeenCalled();
});
