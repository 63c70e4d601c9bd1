import { setImmediate as nextTurn } from 'node:timers/promises';
import { stampBatch } from '@commitlog/record';
import { beforeEach, expect, it } from 'vitest';
import { BucketWorld } from '../../sim/bucket-world.js';
import {
  backUp,
  compact,
  entriesIn,
  entriesUpTo,
  entryAt,
  extend,
  restore,
  secretsIn,
  withWriter,
} from '../../sim/model.js';
import { completeRun } from '../../sim/scenarios.js';
import { deleteCopies } from '../../src/backup-edits.js';
import { type BackupChange, onlyCopy } from '../../src/backup-place.js';
import { BrokenOff } from '../../src/run/backup-log.js';
import { withoutStaleProgress } from '../../src/run/stale-progress.js';

let world: BucketWorld;
beforeEach(() => {
  world = new BucketWorld(1, nextTurn);
});

const limits = { progressMs: 0 };
const place = () => world.command({ limits }).place;
const run = (work: (change: BackupChange) => Promise<void>) => world.change(work, { limits });

it.each<[string, () => Promise<unknown>]>([
  ['--delete-copy', () => deleteCopies(place(), ['logs/gone'])],
  ['a run that cannot read the logs', () => run((change) => change.publish())],
  [
    'a run that opens a copy, but cannot compare it with its log,',
    () => run((change) => withWriter(change, 'logs/large', async () => {}).then(() => change.publish())),
  ],
])('%s neither publishes nor loses the progress of a killed run', async (_, command) => {
  await completeRun(world);
  await completeRun(world);
  const contents = (await place().contents())!;
  await run((change) => change.keep('BACKUP-1.json', contents).then(() => change.publish()));
  await run(async (change) => {
    await withWriter(change, 'logs/large', (writer) => extend(writer, 30));
    await withWriter(change, 'logs/compacted', (writer) => compact(writer, 3));
  });
  await command();
  expect([await restore(place()), secretsIn(world)]).toEqual([2, [2, 3]]);
  world.version = 3;
  await backUp(world, place());
  expect([await restore(place()), secretsIn(world)]).toEqual([3, [3]]);
});

it('keeps the progress of a single log hidden when an edit publishes a list', async () => {
  const runOne: typeof run = (work) => world.change(work, { limits, isOneLog: true });
  await runOne((change) => withWriter(change, onlyCopy, (writer) => extend(writer, 1)).then(() => change.publish()));
  await runOne((change) => withWriter(change, onlyCopy, (writer) => extend(writer, 30)));
  await runOne((change) => change.publish());
  expect(await entriesIn(place(), onlyCopy)).toHaveLength(1);
});

it.each([1, 1000])(
  'leaves out abandoned progress after the loss of all lists, in objects of %i bytes',
  async (objectBytes) => {
    const runOne: typeof run = (work) => world.change(work, { limits: { ...limits, objectBytes }, isOneLog: true });
    await runOne((change) => withWriter(change, onlyCopy, (writer) => extend(writer, 3)).then(() => change.publish()));
    for (const end of [6, 30]) await runOne((change) => withWriter(change, onlyCopy, (writer) => extend(writer, end)));
    const later = entryAt(3, Buffer.from('after the restore'));
    stampBatch(later, { index: 4, term: 2, baseOffset: 3, appendTime: 100 });
    await runOne(async (change) => {
      change.setProgressAside(onlyCopy);
      await withWriter(change, onlyCopy, (writer) => writer.add(later).then(() => writer.sync()));
      await change.publish();
    });
    for (const key of world.keysWith('lists/')) world.objects.delete(key);
    expect(await entriesIn(place(), onlyCopy)).toEqual([...entriesUpTo(3), later]);
  },
);

it('warns of progress that is set aside, even if the log fails afterwards', async () => {
  await completeRun(world);
  await run((change) => withWriter(change, 'logs/large', (writer) => extend(writer, 30)));
  const warnings: string[] = [];
  const onWarning = (message: string) => void warnings.push(message);
  const update = () => Promise.reject(new BrokenOff('other-records', 'differs', 'logs/large'));
  const failed = run((change) => withoutStaleProgress('logs/large', update, { change, onWarning }));
  await expect(failed).rejects.toThrow('differs');
  expect(warnings).toEqual([expect.stringContaining('damaged/')]);
});
