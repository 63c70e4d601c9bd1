import { setImmediate as nextTurn } from 'node:timers/promises';
import { beforeEach, expect, it } from 'vitest';
import { BucketWorld } from '../../../sim/bucket-world.js';
import { backUp, compact, extend, restore, secretsIn, withWriter } from '../../../sim/model.js';
import { completeRun } from '../../../sim/scenarios.js';
import { deleteCopies, returnTo } from '../../../src/backup/backup-edits.js';
import type { BackupChange } from '../../../src/backup/backup-place.js';

let world: BucketWorld;
beforeEach(() => {
  world = new BucketWorld(1, nextTurn);
});

const place = () => world.command({ limits: { progressMs: 0 } }).place;
const run = (work: (change: BackupChange) => Promise<void>) =>
  place().change(work, { isOneLog: false, repairs: false });

it.each<[string, () => Promise<unknown>]>([
  ['--delete-copy', () => deleteCopies(place(), ['logs/gone'])],
  ['--return-to', async () => returnTo(place(), (await place().keptNames())[0]!)],
  ['a run that cannot read the logs', () => run((change) => change.publish())],
])('%s neither publishes nor loses the progress of a killed run', async (_, command) => {
  await completeRun(world);
  await completeRun(world);
  const contents = (await place().contents())!;
  await run((change) => change.keep(contents).then(() => change.publish()));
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
