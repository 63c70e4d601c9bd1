import { diskA, diskB, diskC, SystemNodes } from '@commitlog/cluster/test/members/system-nodes.js';
import { SeededRandom } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { SystemCatalog } from '../../src/catalog.js';
import { Expiry } from '../../src/logs/expiry.js';
import { defaultEntry } from './test-system.js';

it('a former leader does not delete a log whose use only its successor knows', async () => {
  const disks = { n1: diskA, n2: diskB, n3: diskC };
  const nodes = new SystemNodes(disks);
  const { clock, network, running } = nodes;
  for (const [node, disk] of Object.entries(disks)) await nodes.start(node, disk);
  await nodes.until(() => nodes.voters.length === 3);
  const [name, former] = [...running].find(([, { isLeader }]) => isLeader)!;
  const { store, uses } = former;
  const catalog = new SystemCatalog({
    ...{ store, clock, random: new SeededRandom('expiry') },
    ...{ nodes: () => new Map(), defaultEntry: () => defaultEntry },
  });
  const log = await nodes.result(catalog.create('chat', {}, { ttlSeconds: 1 }));
  const expiry = new Expiry({ store, uses, clock });
  expiry.note(log);
  await former.reportUse([log.id]);
  await nodes.pass(900);

  // A client uses the log now, through another node. Its report has to wait for the next leader.
  network.disconnect(name);
  await nodes.pass(200);
  expect(former.isLeader).toBe(true);
  const checked = expiry.check();
  const successor = () => [...running.values()].find((group) => group !== former && group.isLeader);
  await nodes.until(() => successor() !== undefined);
  await successor()!.reportUse([log.id]);
  network.reconnect(name);
  await nodes.result(checked);

  expect(await nodes.result(catalog.find('chat', { isCurrent: true }))).toBeDefined();
});

it('a new time to live does not count the time for which the log was idle before', async () => {
  const nodes = new SystemNodes({ n1: diskA });
  await nodes.start('n1', diskA);
  await nodes.until(() => nodes.running.get('n1')!.isLeader);
  const { clock } = nodes;
  const { store, uses } = nodes.running.get('n1')!;
  const catalog = new SystemCatalog({
    ...{ store, clock, random: new SeededRandom('expiry') },
    ...{ nodes: () => new Map(), defaultEntry: () => defaultEntry },
  });
  const expiry = new Expiry({ store, uses, clock });
  const existsAfter = async (ms: number): Promise<boolean> => {
    await nodes.pass(ms);
    await nodes.result(expiry.check());
    return (await nodes.result(catalog.find('chat', { isCurrent: true }))) !== undefined;
  };
  uses.add([(await nodes.result(catalog.create('chat', {}))).id]);
  await nodes.pass(3000);
  expiry.note(await nodes.result(catalog.change('chat', {}, { ttlSeconds: 1 })));
  expect([await existsAfter(900), await existsAfter(300)]).toEqual([true, false]);
});
