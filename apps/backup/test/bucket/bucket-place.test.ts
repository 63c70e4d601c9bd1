import { setImmediate as nextTurn } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { origin, positionAfter } from '@commitlog/log';
import { stampBatch } from '@commitlog/record';
import { mapAtOnce } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import { beforeEach, describe, expect, it } from 'vitest';
import { BucketWorld, type ChangeSettings, type Command } from '../../sim/bucket-world.js';
import {
  addControl,
  backUp,
  compact,
  contentsOf,
  entriesIn,
  entriesUpTo,
  entryAt,
  extend,
  keptEntry,
  restore,
  secretsIn,
  withWriter,
} from '../../sim/model.js';
import { completeRun } from '../../sim/scenarios.js';
import type { BackupChange } from '../../src/backup-place.js';
import { defaultLimits } from '../../src/bucket/backup-bucket.js';
import { withPages } from '../../src/bucket/pages.js';
import { encodeHead, summaryOf } from '../../src/compacted-copy.js';
import type { CopyWriter } from '../../src/copy-writer.js';

let world: BucketWorld;
beforeEach(() => {
  world = new BucketWorld(1, nextTurn);
});

const place = () => world.command().place;
const dataRequests = ({ requests }: Command, method: string) =>
  requests.filter((request) => request.method === method && /^data\/./.test(request.key)).length;
const damage = (key: string) => world.objects.get(key)!.fill(0xff, 40, 44);

function run(work: (change: BackupChange) => Promise<unknown>, settings?: ChangeSettings) {
  return world.change((change) => work(change).then(() => change.publish()), settings);
}

function write(work: (writer: CopyWriter) => Promise<void>, settings?: ChangeSettings) {
  return run((change) => withWriter(change, 'log', work), { ...settings, isOneLog: true });
}

const mendWith = (term: number) => async (writer: CopyWriter) => {
  for (const file of await writer.damage({ readsAll: true, signal: new AbortController().signal })) {
    await file.mend(async function* (before, lastIndex) {
      for (let offset = before.index; offset < lastIndex; offset += 1) {
        const entry = entryAt(offset);
        stampBatch(entry, { index: offset + 1, term, baseOffset: offset, appendTime: offset });
        yield entry;
      }
    });
  }
};

describe('costs', () => {
  const namesOf = (length: number) => Array.from({ length }, (_, number) => `n${number}`);
  const copyAll = (change: BackupChange, names: string[], work: (writer: CopyWriter, name: string) => Promise<void>) =>
    mapAtOnce(names, 16, (name) => withWriter(change, `logs/${name}`, (writer) => work(writer, name)));

  it('makes 17 requests for 2,000 unchanged logs', async () => {
    const work = (change: BackupChange) =>
      copyAll(change, namesOf(2000), (writer, name) => (name.endsWith('0') ? compact(writer, 1) : extend(writer, 1)));
    await run(work);
    expect((await run(work)).requests).toHaveLength(17);
  });

  it('reads ahead into the next logs, also in a second pass', async () => {
    const names = namesOf(64);
    await run((change) =>
      change.begin(contentsOf(names)).then(() => copyAll(change, names.toReversed(), (writer) => extend(writer, 1))),
    );
    const reader = world.command({ latencyMs: 30 });
    await world.run(reader.place.kind());
    const [startMs, requests] = [world.clock.monotonicMs(), reader.requests.length];
    const copies = await world.run(Promise.all(names.map((name) => reader.place.read(`logs/${name}`))));
    for (const copy of [...copies, ...copies]) await world.run(summaryOf(copy!));
    expect([world.clock.monotonicMs() - startMs, reader.requests.length - requests]).toEqual([8 * 30, 128]);
  });

  it('holds a fixed number of objects while uploads hang, and fails all logs together', async () => {
    const writers: CopyWriter[] = [];
    const work = (change: BackupChange) =>
      copyAll(change, namesOf(16), (writer) => {
        writers.push(writer);
        return extend(writer, 1000);
      });
    const limits = { objectBytes: 1, transferBytes: 3 * (entryAt(0).length + 32) };
    const failing = run(work, { limits, faultOf: ({ key }) => (key.includes('-n') ? 'hang' : undefined) });
    await expect(failing).rejects.toMatchObject({ code: 'unwritable-file' });
    expect(writers.reduce((sum, { tail }) => sum + tail.index, 0)).toBe(16 + 3);
  });

  it('reads ahead only within its limit', async () => {
    await write((writer) => extend(writer, 100));
    const reader = world.command({ limits: { transferBytes: 2000 } });
    const { entries } = (await reader.place.read('log'))!;
    const before = reader.requests.length;
    for await (const _ of entries) break;
    expect(reader.requests.length - before).toBe(3);
  });

  it('merges the objects of many small runs', async () => {
    for (let end = 1; end <= 40; end += 1)
      await write((writer) => extend(writer, end), { limits: { objectBytes: 1e6 } });
    expect(world.keysWith('data/').length).toBeLessThan(6);
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(40));
  });

  it('continues from the progress of a failed run', async () => {
    const limits = { objectBytes: 1, progressMs: 0 };
    await expect(
      write((writer) => extend(writer, 5).then(() => Promise.reject(new Error('killed'))), { limits }),
    ).rejects.toThrow('killed');
    expect([await place().kind(), await place().read('log')]).toEqual(['one-log', undefined]);
    expect(dataRequests(await write((writer) => extend(writer, 6), { limits }), 'put')).toBe(1);
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(6));
  });
});

describe('a copy', () => {
  it('keeps its source and its end without records, and refuses a gap', async () => {
    const start = { index: 7, term: 1, nextOffset: 7, appendTime: 0 };
    await write(async (writer) => {
      await writer.saveSourceId('id');
      await writer.sync();
      await writer.reset(start);
    });
    await write(async (writer) => {
      expect(writer).toMatchObject({ sourceId: 'id', tail: start });
      await expect(writer.add(entryAt(8))).rejects.toThrow('found index 9');
    });
  });

  it('continues its summary without a download, and drops an abandoned replacement', async () => {
    await write((writer) => compact(writer, 1));
    const work = async (writer: CopyWriter) => {
      await addControl(writer, keptEntry(1, 2));
      await writer.seal();
      await addControl(writer, encodeHead({ logId: 'c', generation: 2, firstOffset: 0 }));
      for (const offset of [3, 4]) await addControl(writer, keptEntry(4, offset));
      await writer.truncateAfter(3);
      expect(await writer.summary(writer.start, { readsAll: false })).toMatchObject({ records: 2 });
    };
    const command = await write(work, { limits: { objectBytes: 1 } });
    // The read-backs, and the check of the access.
    expect(dataRequests(command, 'getRange')).toBe(dataRequests(command, 'put') + 1);
    const copy = (await place().read('log'))!;
    expect(copy.summary).toEqual(await summaryOf(copy));
    expect(secretsIn(world)).toEqual([1, 2]);
  });
});

describe('damage', () => {
  it.each([
    ['damaged', damage],
    ['missing', (key: string) => world.objects.delete(key)],
  ])('names a %s object, reads past it, and mends it with the same records only', async (_, harm) => {
    await write((writer) => extend(writer, 3), { limits: { objectBytes: 1 } });
    const key = world.keysWith('data/')[1]!;
    harm(key);
    expect(await entriesIn(place(), 'log')).toEqual([entryAt(0), entryAt(2)]);
    expect(await place().verify('log', () => {})).toMatchObject({
      isSound: false,
      records: 2,
      findings: [{ message: expect.stringContaining(key) }],
    });
    await expect(write(mendWith(2), { repairs: true })).rejects.toMatchObject({ code: 'mend' });
    await write(mendWith(1), { repairs: true });
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(3));
    expect(world.keysWith('data/')).toHaveLength(3);
  });

  it('reports an object that it cannot merge, and keeps it and the new records', async () => {
    await write((writer) => extend(writer, 1));
    const [key] = world.keysWith('data/');
    damage(key!);
    await expect(write((writer) => extend(writer, 2))).rejects.toThrow(`${key} is missing or damaged`);
    expect([world.objects.has(key!), await entriesIn(place(), 'log')]).toEqual([true, [entryAt(1)]]);
  });

  it('reports a missing object in each run, until its copy is removed', async () => {
    await completeRun(world);
    world.objects.delete(world.keysWith('-gone-')[0]!);
    await expect(completeRun(world)).rejects.toMatchObject({ code: 'damaged' });
    await expect(backUp(world, place())).rejects.toMatchObject({ code: 'damaged' });
    await run((change) => change.remove('logs/gone'));
    expect(await restore(place())).toBe(2);
  });

  it('uses the spare copy of a list, then the previous list, then the objects', async () => {
    await completeRun(world);
    const denied = completeRun(world, {
      faultOf: ({ method, key }) => (method === 'delete' && key.includes('/') ? 'deny' : undefined),
    });
    await expect(denied).rejects.toThrow('the backup is complete, but');
    const versions: number[] = [];
    for (const key of world.keysWith('3.json')) {
      damage(key);
      expect((await place().contents())!.damage!.message).toContain('lists/000000000003.json');
      versions.push(await restore(place()));
    }
    expect(versions).toEqual([2, 1]);
    for (const key of world.keysWith('2.json')) world.objects.delete(key);
    expect(await place().contents()).toMatchObject({ logs: [] });
    expect(await entriesIn(place(), 'logs/large')).toEqual(entriesUpTo(22));
    expect(await entriesIn(place(), 'logs/small')).toEqual(entriesUpTo(2));
    expect((await summaryOf((await place().read('logs/compacted'))!)).head).toMatchObject({ generation: 1 });
  });

  it('keeps the objects of the previous list as long as that list', async () => {
    await completeRun(world);
    const denied = completeRun(world, {
      faultOf: ({ method, key }) => (method === 'delete' && key.startsWith('lists/') ? 'deny' : undefined),
    });
    await expect(denied).rejects.toThrow('the backup is complete, but');
    world.keysWith('3.json').forEach(damage);
    expect(await restore(place())).toBe(1);
  });

  it('repairs a single log that has lost its lists and an object', async () => {
    await write((writer) => extend(writer, 3), { limits: { objectBytes: 1 } });
    for (const key of [...world.keysWith('lists/'), world.keysWith('data/')[1]!]) world.objects.delete(key);
    expect((await place().verify('log', () => {})).findings).toHaveLength(2);
    await expect(write(mendWith(1))).rejects.toThrow('add --repair');
    await write(mendWith(1), { repairs: true });
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(3));
  });
});

describe('pages', () => {
  const limits = { objectBytes: 1, pageObjects: 4 };
  const list = () => JSON.parse(`${world.objects.get(world.keysWith('lists/').at(-1)!)}`);
  const counts = (): number[] => list().copies.log.objects.map(({ count = 0 }) => count);
  const pages = () => world.keysWith('.page').filter((key) => key.endsWith('.page'));
  const records = () => world.keysWith('data/').filter((key) => !key.includes('.page'));
  const findings = async () => (await place().verify('log', () => {})).findings;

  it('keep the list short, and change its version only when it has one', async () => {
    await write((writer) => extend(writer, 4), { limits });
    expect(list().version).toBe(1);
    for (const end of [5, 9, 20]) await write((writer) => extend(writer, end), { limits });
    expect([list().version, counts(), pages().length]).toEqual([2, [4, 4, 4, 4, 2, 0, 0], 5]);
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(20));
    expect(await place().verify('log', () => {})).toMatchObject({ isSound: true, segments: 20, records: 20 });
  });

  it('take the objects of a list from before pages, also of an unused copy', async () => {
    await write((writer) => extend(writer, 10), { limits: { objectBytes: 1 } });
    await run(async () => {}, { limits, isOneLog: true });
    expect(counts()).toEqual([4, 4, 0, 0]);
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(10));
  });

  it('begin earlier if many copies share the list', async () => {
    const objects = Array.from({ length: 40 }, (_, at) => ({ key: `${at}`, bytes: 1, checksum: '', end: origin }));
    const components = { clock: world.clock, random: new SeededRandom(1) };
    const bucket = new SimulatedBucket({}, components);
    const backup = { ...components, bucket, signal: undefined, hasConditionalWrites: true, limits: defaultLimits };
    const lengthWith = async (copies: number) =>
      (await withPages(objects, { number: 1, name: 'a', copies }, backup)).length;
    expect([await lengthWith(100), await lengthWith(10_000)]).toEqual([40, 17]);
  });

  it('are read only when a reader reaches them', async () => {
    await write((writer) => extend(writer, 20), { limits });
    const reader = world.command();
    const { entries } = (await reader.place.read('log'))!;
    for await (const _ of entries) break;
    expect(reader.requests.filter(({ key }) => key.includes('.page'))).toHaveLength(1);
  });

  it('can be cut at any of their objects', async () => {
    await write((writer) => extend(writer, 20), { limits });
    const work = async (writer: CopyWriter) => {
      await writer.truncateAfter(14);
      await writer.trimThrough(positionAfter(entryAt(4)));
      await writer.sync();
    };
    await write(work, { limits });
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(14).slice(5));
    expect(records()).toHaveLength(9);
  });

  it('are trimmed without a copy of the objects that stay', async () => {
    await write((writer) => extend(writer, 20), { limits });
    const before = records();
    await run((change) => change.trim('log', 6), { limits, isOneLog: true });
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(20).slice(6));
    expect(records().map((key) => before.includes(key))).toEqual(Array(14).fill(true));
  });

  it('name a missing object, which a repair replaces', async () => {
    await write((writer) => extend(writer, 10), { limits });
    const key = records()[3]!;
    world.objects.delete(key);
    await expect(write((writer) => extend(writer, 11), { limits })).rejects.toThrow(`${key} is missing`);
    await write(mendWith(1), { limits, repairs: true });
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(11));
  });

  it.each([
    ['a damaged page', (key: string) => damage(key), false],
    ['a missing spare copy', (key: string) => world.objects.delete(`${key}.copy`), false],
    ['a damaged spare copy', (key: string) => damage(`${key}.copy`), true],
  ])('survive and mend %s', async (_, harm, repairs) => {
    await write((writer) => extend(writer, 10), { limits });
    harm(pages()[0]!);
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(10));
    expect(await findings()).toHaveLength(1);
    await write((writer) => extend(writer, 10), { limits, repairs });
    expect(await findings()).toEqual([]);
  });

  it('leave a gap if both copies are lost, which a repair fills', async () => {
    await write((writer) => extend(writer, 10), { limits });
    for (const key of world.keysWith(list().copies.log.objects[0].key)) world.objects.delete(key);
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(10).slice(4));
    expect(await findings()).toMatchObject([{ message: expect.stringContaining('.page') }]);
    await write(mendWith(1), { limits, repairs: true });
    expect(await entriesIn(place(), 'log')).toEqual(entriesUpTo(10));
    expect(records()).toHaveLength(10);
  });

  it('keep their objects while they are set aside', async () => {
    await run((change) => withWriter(change, 'logs/a', (writer) => extend(writer, 10)), { limits });
    await run((change) => change.setAside('logs/a'), { limits });
    expect([list().version, records().length]).toEqual([2, 10]);
    await run((change) => change.remove(Object.keys(list().setAside)[0]!), { limits });
    expect([list().version, world.keysWith('data/')]).toEqual([1, []]);
  });
});

describe('the bucket', () => {
  it('deletes the lists that it forgets, and leaves other keys alone', async () => {
    const foreign = ['data/lists/000000000001.json', 'data/000000000001-notes', 'lists/lists/000000000009.json'];
    for (const key of foreign) world.objects.set(key, Buffer.from('x'));
    await completeRun(world);
    for (const version of [1, 2]) await run((change) => change.keep(`BACKUP-${version}.json`, contentsOf([], version)));
    await run((change) => change.forget(['BACKUP-2.json']));
    expect(world.keysWith('BACKUP-')).toHaveLength(1);
    expect(await place().keptContents((await place().keptNames())[0]!)).toMatchObject({ clusterId: '1' });
    expect([...world.objects.keys()]).toEqual(expect.arrayContaining(foreign));
  });

  it('loses a late upload of an erased value in a run without changes', async () => {
    await completeRun(world);
    const [key] = world.keysWith('-compacted-');
    const content = world.objects.get(key!)!;
    await completeRun(world);
    world.objects.set(key!, content);
    await backUp(world, place());
    expect(secretsIn(world)).toEqual([2]);
  });

  it('is refused before any upload if it denies deletions', async () => {
    const denied = completeRun(world, { faultOf: ({ method }) => (method === 'delete' ? 'deny' : undefined) });
    await expect(denied).rejects.toMatchObject({ code: 'unwritable-file' });
    expect(world.keysWith('/')).toEqual([]);
  });

  it('is refused if it ignores conditions', async () => {
    await expect(completeRun(world, { ignoresConditions: true })).rejects.toThrow('lacks conditional writes');
    expect(world.objects.size).toBe(0);
  });

  it('is refused with another kind of backup, or a newer format', async () => {
    await completeRun(world);
    await expect(write((writer) => extend(writer, 1))).rejects.toThrow('is the backup of a cluster');
    world.objects.set('lists/000000000009.json', Buffer.from(`{"checksum":${crc32('"version":3}')},"version":3}`));
    await expect(backUp(world, place(), { repairs: true })).rejects.toThrow('upgrade Commitlog');
  });
});
