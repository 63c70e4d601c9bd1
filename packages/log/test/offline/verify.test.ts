import { type Verification, verifyLog } from '@commitlog/log';
import { expect, it } from 'vitest';
import { appendBig, refused, valuesOf, World, words } from '../world.js';

async function verified(world: World): Promise<Verification> {
  return await verifyLog({ dir: '/log' }, { files: world.disk.files });
}

// Such a log cannot be opened, so verification must not report it as sound.
it('reports a log whose last good batch lies below its start as damaged', async () => {
  const world = new World();
  const log = await world.open({ segmentBytes: 1 << 20 });
  await appendBig(log, 1, 2);
  const mark = world.bytesOf('SYNCED');
  await appendBig(log, 3, 10);
  await log.trimBefore(8);
  await log.close();
  expect((await verified(world)).isSound).toBe(true);
  // Both are damaged: SYNCED has an older mark, and a batch that was synced later is bad.
  world.place('SYNCED', mark);
  world.damage(log, 4, 'header');
  const { isSound, findings } = await verified(world);
  expect(isSound).toBe(false);
  const damage = findings.filter(({ severity }) => severity === 'damage');
  expect(damage).toMatchObject([{ file: '00000000000000000001-1.log', message: expect.stringContaining('index 7') }]);
  await refused(world.open(), 'corrupt');
});

// Otherwise every start would report the file as one that the next start removes, and keep it.
it('removes an index of the active segment, as a failed roll of release 0.3 leaves it', async () => {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 3);
  await log.close();
  const index = '00000000000000000001-1.index';
  world.place(index, Buffer.from('an index'));
  expect((await verified(world)).findings).toMatchObject([{ severity: 'note', file: index }]);
  const again = await world.open();
  expect(world.names).not.toContain(index);
  expect((await verified(world)).findings).toEqual([]);
  expect(await valuesOf(again)).toEqual(words(1, 3));
});
