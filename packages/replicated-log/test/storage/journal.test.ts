import { setImmediate } from 'node:timers/promises';
import { openJournal } from '@commitlog/log';
import { encodeConfiguration, type NoSpaceError } from '@commitlog/raft';
import { batchTypes, encodeControlBatch, stampBatch } from '@commitlog/record';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { encodeCarried } from '../../src/entries/carried-batch.js';
import { encodeRegistration } from '../../src/entries/control-batches.js';
import { entryOf } from '../../src/entries/entries.js';
import { LogStorage } from '../../src/index.js';
import { encodeMarker } from '../../src/transactions/marker.js';
import { batchOf } from '../logs.js';
import { founders, open, persist } from './member-storage.js';

const named = () => encodeRegistration({ id: 1, epoch: 2, subject: 'shop', name: 'billing' });
const drawn = () => encodeRegistration({ id: 1, epoch: 2, subject: 'shop', name: 'a'.repeat(32) });
const carried = (batch: Buffer) => encodeCarried({ kind: 'append', log: 'small', batch });
const commit = () =>
  encodeMarker({ kind: 'commit', id: 't', producerId: 1, epoch: 0, number: 1, subject: 'shop', deadlineMs: 1 });
const switched = () => encodeControlBatch(batchTypes.switch, Buffer.from(JSON.stringify({ boundary: { index: 0 } })));
const members = encodeConfiguration({ ...founders, outgoing: [] });
const configuration = () => encodeControlBatch(batchTypes.configuration, Buffer.from(members));

/**
 * Writes a batch while the journal is in use.
 *
 * @param options.isFull whether a large batch follows, for which the disk has no space
 * @returns whether the batch outlives the journal
 */
async function isInSegment(batch: Buffer, { isFull = false, crashAfterMs = 0 } = {}): Promise<boolean> {
  const [disk, clock] = [new SimulatedDisk(), new SimulatedClock()];
  const { files } = disk;
  const journal = await openJournal({ dir: '/', bytes: 1 << 20, overlapsMin: 0 }, { files, clock });
  const storage = await LogStorage.open({ dir: '/member', founders }, { files, clock, journal });
  while (!journal.isInUse) await setImmediate();
  if (isFull) disk.capacityBytes = disk.usedBytes + 500;
  const operations = [batch, ...(isFull ? [batchOf(['x'.repeat(50_000)])] : [])].map((each, at) => {
    stampBatch(each, { index: 2 + at, term: 1, baseOffset: 0, appendTime: storage.log.tail.appendTime });
    return persist({ entries: [entryOf(each)] });
  });
  let done: number | undefined;
  storage.write(operations).then(
    () => (done = operations.length),
    (error: NoSpaceError) => (done = error.done),
  );
  for (; done === undefined; clock.advance(0)) await setImmediate();
  expect(done).toBe(1);
  clock.advance(crashAfterMs);
  await setImmediate();
  return (await open(disk.crash('lost', new SeededRandom(1)))).log.durable.index === 2;
}

it('syncs a change of members also if the next batch finds the disk full', async () => {
  expect(await isInSegment(configuration(), { isFull: true })).toBe(true);
});

it.each([
  ['a change of members', configuration()],
  ['the freezing of a small log', encodeCarried({ kind: 'freezing', log: 'small' })],
  ['a switch to compacted records', switched()],
  ['the epoch of a named producer', named()],
  ['the epoch of a named producer of a small log', carried(named())],
])('syncs %s in its segment', async (_, batch) => {
  expect(await isInSegment(batch)).toBe(true);
});

it.each([
  ['records', batchOf(['tea'])],
  ['records of a small log', carried(batchOf(['tea']))],
  ['a producer without a name', drawn()],
])('leaves %s to the journal', async (_, batch) => {
  expect(await isInSegment(batch, { crashAfterMs: 1000 })).toBe(false);
});

it.each([
  ['a log', commit],
  ['a small log', () => carried(commit())],
])('syncs the commit of a transaction in %s within a second', async (_, batch) => {
  expect([await isInSegment(batch()), await isInSegment(batch(), { crashAfterMs: 1000 })]).toEqual([false, true]);
});
