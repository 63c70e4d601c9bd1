import { afterEach, expect, it } from 'vitest';
import { keys } from '../../src/records/catalog-records.js';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { LogNodes } from './log-nodes.js';

const smallBytesMax = 2000;
let nodes: LogNodes;

afterEach(() => nodes.stop());

/** A log with one record, in the carrier that node `a` leads. */
async function createSmall(name: string): Promise<CatalogLog> {
  const { system } = nodes;
  const { id } = await system.result(system.catalog.create(name, {}));
  const { log } = await system.result(system.catalog.activate(id, 'a'));
  await nodes.append(log, `the ${name} text`);
  return log;
}

async function purge(name: string): Promise<void> {
  const { system } = nodes;
  await system.result(system.catalog.purge(await system.result(system.catalog.delete(name))));
}

async function untilErased({ name, id }: CatalogLog): Promise<void> {
  const { system, disks } = nodes;
  const isLeft = async (): Promise<boolean> =>
    (await system.result(system.store.get(keys.log(id)))) !== undefined ||
    [...disks.values()].some((disk) =>
      disk.paths().some((path) => Buffer.from(disk.bytesOf(path)).includes(`the ${name} text`)),
    );
  for (let second = 0; second < 90 && (await isLeft()); second += 1) await system.pass(1000);
  expect(await isLeft()).toBe(false);
}

/** A carrier that was never trimmed would erase removed records with its next check anyway. */
async function openWithTrimmedCarrier(seed: string): Promise<CatalogLog> {
  nodes = await LogNodes.open(seed, 'abc', smallBytesMax);
  const [kept, first] = [await createSmall('kept'), await createSmall('first')];
  await purge('first');
  await untilErased(first);
  return kept;
}

it('erases a purged small log from the shared files, although its leader fails', async () => {
  const kept = await openWithTrimmedCarrier('small');
  const log = await createSmall('secret');
  const replicas = nodes.open(log);
  await purge('secret');
  await nodes.system.until('the log is released', () => replicas.some(({ hasMoved }) => hasMoved));
  await nodes.cutPower('a');
  await nodes.system.pass(5000);
  await nodes.start('a');
  await untilErased(log);
  expect(await nodes.valuesOf(kept)).toEqual(['the kept text']);
});

it('erases the first records of a purged log from the carrier that it has left', async () => {
  const kept = await openWithTrimmedCarrier('moved');
  const log = await createSmall('secret');
  await nodes.append(log, '.'.repeat(smallBytesMax));
  await nodes.system.pass(5000);
  expect((await nodes.entryOf(log)).carrier).toBeUndefined();
  await purge('secret');
  await untilErased(log);
  expect(await nodes.valuesOf(kept)).toEqual(['the kept text']);
});

it('purges only a log that is deleted under the given name', async () => {
  nodes = await LogNodes.open('refused', 'abc', smallBytesMax);
  const { system } = nodes;
  const { catalog } = system;
  const log = await createSmall('orders');
  await expect(system.result(catalog.purge(log))).rejects.toMatchObject({ code: 'exists' });
  await system.result(catalog.delete('orders'));
  // Permissions are checked for the name.
  await expect(system.result(catalog.purge({ ...log, name: 'mine' }))).rejects.toMatchObject({ code: 'exists' });
  await system.result(catalog.purge(log));
  await expect(system.result(catalog.undelete(log.id))).rejects.toMatchObject({ code: 'not-found' });
});

it('does not fork a log that was purged since it was found', async () => {
  nodes = await LogNodes.open('fork', 'abc', smallBytesMax);
  const { id: source } = await createSmall('orders');
  await purge('orders');
  const fork = { source, offset: 1, asked: { offset: 1, subOffset: 0 } };
  const created = nodes.system.catalog.openStream('fork', { contentType: 'text/plain', fork });
  await expect(nodes.system.result(created)).rejects.toMatchObject({ code: 'not-found' });
});

it('reports no loss of a purged replica when it starts with an older copy of the catalog', async () => {
  nodes = await LogNodes.open('restart');
  const log = await nodes.create('orders');
  await nodes.settled(log, ['a wanted', 'b wanted', 'c wanted']);
  await nodes.system.pass(2000);
  const older = await nodes.withOldCopy();
  await purge('orders');
  await untilErased(log);
  await nodes.cutPower('a');
  await nodes.start('a', older);
  await nodes.system.pass(5000);
  expect([...nodes.problems, ...nodes.complaints]).toEqual([]);
  expect(await nodes.replicasOn('a')).toEqual([]);
});
