import { positionAfter, type ReadRequest, Watermark } from '@commitlog/log';
import { baseOffsetOf, batches as batchesIn, encodeBatch, headerBytes, indexOf, stampBatch } from '@commitlog/record';
import { randomBelow } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import type { LogAppender } from '../../src/append/log-appender.js';
import { CarriedBatches } from '../../src/carried/carried-batches.js';
import { CarriedLogs } from '../../src/carried/carried-logs.js';
import { PartSearch, placedBatch } from '../../src/carried/part-search.js';
import { type CarriedRecord, decodeCarried, encodeCarried } from '../../src/entries/carried-batch.js';
import { encodeRegistration, encodeTrim } from '../../src/entries/control-batches.js';
import { closed } from '../../src/errors.js';
import { encodeRequest } from '../../src/producers/log-request.js';
import { Administration } from '../../src/serving/administration.js';
import { decodeState } from '../../src/state/derived-state.js';
import { LogState } from '../../src/state/log-state.js';

const rangeBytes = 1024;

/** The state of a group's log, and of the logs that it carries. */
class Group {
  readonly carried = new CarriedLogs({ rangeBytes });
  readonly state = new LogState(undefined, this.carried);
  /** All entries with changes of carried logs. */
  readonly entries: Buffer[] = [];

  /** Applies the next entry. The entry with index n has the append time 1000 + n. */
  apply(record: CarriedRecord): void {
    this.applyAt(this.state.applied.index + 1, record);
  }

  applyAt(index: number, record: CarriedRecord): void {
    const entry = encodeCarried(record);
    stampBatch(entry, { index, term: 3, baseOffset: 0, appendTime: 1000 + index });
    this.state.apply(entry);
    this.entries.push(entry);
  }

  append(log: string, batch: Buffer): void {
    this.apply({ kind: 'append', log, batch });
  }

  /** Reads a log, as its readers do. */
  batches(log: string, applied = new Watermark(this.state.applied.index)): CarriedBatches {
    const { entries } = this;
    const groupLog = {
      readEach: async (indexes: readonly number[]) => indexes.map((index) => Buffer.from(entries[index - 1]!)),
    };
    return new CarriedBatches({ carried: this.carried.of(log), groupLog, applied });
  }

  /** For each part of a log: the offset after it, and the entries that contain it. */
  places(log: string): string[] {
    return this.carried.of(log).parts.map((part) => `${part.end.nextOffset} in ${part.firstEntry}-${part.lastEntry}`);
  }

  /**
   * The batches that the parts of a log describe, with their positions, as they are found in the
   * entries.
   */
  batchesOf(log: string): string[] {
    const { parts, state } = this.carried.of(log);
    return parts.flatMap((part) => {
      const search = new PartSearch(part);
      const found: string[] = [];
      for (const entry of this.entries.slice(part.firstEntry - 1, part.lastEntry)) {
        const record = decodeCarried(Buffer.from(entry));
        const place = record.log === log ? search.next({ entry, record }) : undefined;
        if (place !== undefined && place.index > state.start.index)
          found.push(described(placedBatch({ entry, record }, place)));
      }
      return found;
    });
  }

  /** The batches after the start of a log. */
  expected(log: string, batches: readonly Buffer[]): string[] {
    return batches.slice(this.carried.of(log).state.start.index).map(described);
  }
}

function data(values: readonly string[], producer: { producerId?: number; baseSequence?: number } = {}): Buffer {
  return encodeBatch(
    values.map((value) => ({ value: Buffer.from(value) })),
    producer,
  );
}

function described(batch: Buffer): string {
  return `${indexOf(batch)}: ${baseOffsetOf(batch)}, ${batch.toString('latin1', headerBytes)}`;
}

/** Two logs in one group. A producer appends to the first one. */
function twoLogs(): Group {
  const group = new Group();
  group.append('tea', encodeRegistration({ id: 0, epoch: 0, subject: 'ann', name: '' }));
  group.append('milk', data(['a']));
  group.append('tea', data(['a', 'b'], { producerId: 1 }));
  group.append('milk', data(['b']));
  group.append('tea', data(['c'], { producerId: 1, baseSequence: 2 }));
  return group;
}

test('each log has indexes, offsets and producers of its own', () => {
  const { carried, state } = twoLogs();
  expect(state.applied).toMatchObject({ index: 5, nextOffset: 0 });
  const [tea, milk] = [carried.of('tea'), carried.of('milk')];
  expect(tea.state.applied).toEqual({ index: 3, term: 3, nextOffset: 3, appendTime: 1005 });
  expect(milk.state.applied).toEqual({ index: 2, term: 3, nextOffset: 2, appendTime: 1004 });
  expect([...tea.state.producers.get(1)!.batches]).toEqual([
    { sequence: 0, count: 2, baseOffset: 0, term: 3, appendTime: 1003 },
    { sequence: 2, count: 1, baseOffset: 2, term: 3, appendTime: 1005 },
  ]);
  expect(milk.state.producers.size).toBe(0);
});

test('groups the batches of a log whose entries are close to each other', () => {
  const group = twoLogs();
  expect([group.places('tea'), group.places('milk')]).toEqual([['3 in 1-5'], ['2 in 2-4']]);
  group.append('milk', data(['x'.repeat(rangeBytes)]));
  group.append('tea', data(['d']));
  expect([group.places('tea'), group.places('milk')]).toEqual([['3 in 1-5', '4 in 7-7'], ['3 in 2-6']]);
  const again = new Group();
  again.carried.resume(group.carried.encode());
  expect([again.places('tea'), again.places('milk')]).toEqual([group.places('tea'), group.places('milk')]);
  expect(again.carried.encode()).toEqual(group.carried.encode());
});

test('finds every batch after random appends, copies, trims and restarts', () => {
  const random = new SeededRandom('parts');
  for (let round = 0; round < 60; round += 1) {
    let group = new Group();
    /** The batches of each log, with their positions. */
    const stored = new Map<string, Buffer[]>([
      ['tea', []],
      ['milk', []],
    ]);
    for (let step = 0; step < 60; step += 1) {
      const id = random.pick(['tea', 'milk']);
      const { state } = group.carried.of(id);
      const all = stored.get(id)!;
      const [first, last] = [state.start.index + 1, state.applied.index];
      const action = random.pick(['append', 'append', 'copy', 'copies', 'trim', 'restart']);
      if (action === 'append') {
        const batch = data([`${step}`.padEnd(random.pick([5, 200]))]);
        const position = { index: last + 1, term: 3, baseOffset: state.applied.nextOffset };
        group.append(id, batch);
        stampBatch(batch, { ...position, appendTime: state.applied.appendTime });
        all.push(batch);
      } else if (action === 'restart') {
        const again = new Group();
        again.state.resume(decodeState(group.state.encode()));
        again.entries.push(...group.entries);
        group = again;
      } else if (last >= first && action === 'trim') {
        const at = first + randomBelow(random, last - first + 1);
        group.append(id, encodeTrim(positionAfter(all[at - 1]!)));
        // The trim is a batch, too.
        const trim = encodeTrim(positionAfter(all[at - 1]!));
        const { index, term, nextOffset: baseOffset, appendTime } = state.applied;
        stampBatch(trim, { index, term, baseOffset, appendTime });
        all.push(trim);
      } else if (last >= first) {
        // A new leader may copy what an earlier one has copied already, or a part of it.
        const from = first + randomBelow(random, last - first + 1);
        const upTo = action === 'copy' ? from : last;
        for (let at = from; at <= upTo; at += 1) group.apply({ kind: 'copy', log: id, batch: all[at - 1]! });
      }
      for (const [log, batches] of stored) expect(group.batchesOf(log)).toEqual(group.expected(log, batches));
    }
  }
});

test('finds the first batch since a time after two leaders have copied the batches', async () => {
  const group = new Group();
  const batches = ['a', 'b', 'c'].map((value) => data([value]));
  for (const [at, batch] of batches.entries()) {
    group.append('tea', batch);
    stampBatch(batch, { index: at + 1, term: 3, baseOffset: at, appendTime: 1001 + at });
  }
  const copy = (batch: Buffer): void => group.apply({ kind: 'copy', log: 'tea', batch });
  for (const batch of batches) copy(batch);
  group.append('milk', data(['x'.repeat(rangeBytes)]));
  // The second leader had not seen all copies of the first one when it began.
  for (const batch of batches.slice(1)) copy(batch);
  expect(group.places('tea')).toEqual(['1 in 4-6', '3 in 8-9']);
  const log = group.batches('tea');
  for (const [at, time] of [1001, 1002, 1003].entries()) {
    expect(indexOf((await log.read({ from: { time }, maxBytes: 1 })).bytes)).toBe(at + 1);
  }
});

test('a read from an offset that is trimmed meanwhile is refused, and one from a time begins later', async () => {
  const readDuringTrim = async (from: ReadRequest['from']): Promise<number> => {
    const group = new Group();
    for (const value of ['a', 'b', 'c']) group.append('tea', data([value]));
    const applied = new Watermark(group.state.applied.index);
    const read = group.batches('tea', applied).read({ from, maxBytes: 1 });
    group.append('tea', encodeTrim({ index: 2, term: 3, nextOffset: 2, appendTime: 1002 }));
    applied.set(group.state.applied.index);
    return baseOffsetOf((await read).bytes);
  };
  await expect(readDuringTrim({ offset: 1 })).rejects.toMatchObject({ code: 'out-of-range' });
  expect(await readDuringTrim({ time: 1002 })).toBe(2);
});

test('a read from a time begins after a trim at any moment of the read', async () => {
  const offsets = new Set<number>();
  for (let turns = 0; turns < 50; turns += 1) {
    const group = new Group();
    for (const value of ['a', 'b', 'c']) group.append('tea', data([value]));
    // After a restart, the read has to search the entries for its batches.
    group.carried.resume(group.carried.encode());
    const applied = new Watermark(group.state.applied.index);
    const read = group.batches('tea', applied).read({ from: { time: 1002 }, maxBytes: 1 });
    for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
    group.append('tea', encodeTrim({ index: 2, term: 3, nextOffset: 2, appendTime: 1002 }));
    applied.set(group.state.applied.index);
    offsets.add(baseOffsetOf((await read).bytes));
  }
  // The last trims come after the read has its batch.
  expect([...offsets]).toEqual([2, 1]);
});

test.each([
  { from: { offset: 0 }, copied: 1 },
  { from: { time: 1001 }, copied: 1 },
  { from: { index: 1 }, copied: 1 },
  { from: { index: 1 }, copied: 3 },
])('a read from $from skips nothing if $copied of 3 batches are copied meanwhile', async ({ from, copied }) => {
  const group = new Group();
  const batches = ['a', 'b', 'c'].map((value) => data([value]));
  for (const [at, batch] of batches.entries()) {
    group.append('tea', batch);
    stampBatch(batch, { index: at + 1, term: 3, baseOffset: at, appendTime: 1001 + at });
  }
  // After a snapshot, a member knows the parts, and waits for their entries.
  group.carried.resume(group.carried.encode());
  const applied = new Watermark(0);
  const read = group.batches('tea', applied).read({ from });
  for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
  for (const batch of batches.slice(0, copied)) group.apply({ kind: 'copy', log: 'tea', batch });
  applied.set(group.state.applied.index);
  expect([...batchesIn((await read).bytes)].map(described)).toEqual(batches.map(described));
});

test('a read does not wait for entries after its group has ended', async () => {
  const group = twoLogs();
  // After a snapshot, a member knows the parts, and waits for their entries.
  group.carried.resume(group.carried.encode());
  const tea = group.batches('tea', new Watermark(0));
  const error = closed();
  tea.end(error);
  await expect(tea.read({ from: 'start' })).rejects.toBe(error);
});

/** Trims the first of three batches. The log changes while the trim searches for the new start. */
async function trimDuring(change: (group: Group) => void): Promise<number> {
  const group = new Group();
  for (const value of ['a', 'b', 'c']) group.append('tea', data([value]));
  group.carried.resume(group.carried.encode());
  const [tea, applied] = [group.carried.of('tea'), new Watermark(0)];
  const read = (): Promise<number> =>
    tea.stage === 'released' ? Promise.reject(new Error('the log has moved')) : Promise.resolve(0);
  const trimmed = new Administration({
    log: group.batches('tea', applied),
    state: tea.state,
    group: { read, appliedIndex: 3 },
    appender: {} as LogAppender,
    reportDamage: () => {},
  }).trim(1);
  for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
  change(group);
  applied.set(group.state.applied.index);
  return await trimmed;
}

test('a trim returns the new start if another trim removes more meanwhile', async () => {
  const later = encodeTrim({ index: 2, term: 3, nextOffset: 2, appendTime: 1002 });
  expect(await trimDuring((group) => group.append('tea', later))).toBe(2);
});

test('a trim can be retried if the log is released meanwhile', async () => {
  const trimmed = trimDuring((group) => group.apply({ kind: 'release', log: 'tea' }));
  await expect(trimmed).rejects.toMatchObject({ code: 'unconfirmed' });
});

test('a snapshot contains the logs, and the batches up to its state count once', () => {
  const group = twoLogs();
  const trim = encodeTrim({ index: 1, term: 3, nextOffset: 0, appendTime: 1001 });
  stampBatch(trim, { index: 6, term: 3, baseOffset: 0, appendTime: 1006 });
  group.state.apply(trim);
  const late = new Group();
  late.state.restore(group.state.encode());
  expect(late.state.applied.index).toBe(1);
  for (const index of [2, 3, 4, 5]) late.applyAt(index, { kind: 'append', log: 'tea', batch: data(['x']) });
  late.state.apply(trim);
  expect(late.places('tea')).toEqual(group.places('tea'));
  late.append('tea', data(['d']));
  expect(late.places('tea').at(-1)).toBe('4 in 1-7');
});

test('keeps the objects of known logs when a snapshot arrives', () => {
  const late = new Group();
  const [known, removed] = [late.carried.of('tea'), late.carried.of('old')];
  late.append('old', data(['a']));
  late.carried.takeChanged();
  late.carried.resume(twoLogs().carried.encode());
  expect(late.carried.of('tea')).toBe(known);
  expect(known.state.applied.nextOffset).toBe(3);
  expect(late.carried.of('old')).not.toBe(removed);
  expect([...late.carried.takeChanged()].sort()).toEqual(['milk', 'old', 'tea']);
});

test.each(['freezing', 'release'] as const)('a snapshot removes an empty log after its %s', (kind) => {
  const [late, group] = [new Group(), new Group()];
  for (const log of ['removed', 'kept']) for (const each of [late, group]) each.apply({ kind, log });
  group.apply({ kind: 'removal', log: 'removed' });
  late.carried.takeChanged();
  late.carried.resume(group.carried.encode());
  expect([late.carried.has('removed'), late.carried.has('kept')]).toEqual([false, true]);
  expect(late.carried.takeChanged()).toContain('removed');
});

test('closes and removes one log without the others', () => {
  const group = twoLogs();
  group.append('milk', encodeRequest({ close: true }));
  expect([group.carried.of('milk').state.isClosed, group.carried.of('tea').state.isClosed]).toEqual([true, false]);
  group.apply({ kind: 'removal', log: 'milk' });
  expect([group.carried.has('milk'), group.carried.has('tea')]).toEqual([false, true]);
  expect(group.carried.of('milk').isNew).toBe(true);
});

test('refuses an id that is empty, too long or not in ASCII', () => {
  for (const log of ['', 'x'.repeat(256), 'ä'])
    expect(() => encodeCarried({ kind: 'removal', log })).toThrow(TypeError);
});
