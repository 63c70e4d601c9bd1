import { dirname } from 'node:path';
import { returned } from '@commitlog/catalog/test/replicas/returned-node.js';
import { decideQuarantine } from '@commitlog/cluster';
import { componentsOn, identity } from '@commitlog/cluster/test/identity/simulated-directory.js';
import type { SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { readStoredNodes } from '../../src/offline/stored-nodes.js';

it.each(['discard', 'accept'] as const)(
  'a replaced replica in doubt stays, and is restorable after %s',
  async (action) => {
    const { nodes, log, id, disk, alarms } = await returned({ hasCopyRun: true });
    expect(await nodes.replicasOn('a')).toEqual([id]);
    expect(alarms()).toEqual(['quarantine']);

    await decideQuarantine('/data', action, disk);
    await nodes.settled(log, ['b wanted', 'c wanted', 'd wanted']);
    expect(alarms()).toEqual(['set-aside']);
    await nodes.append(log, 'later');
    await nodes.system.pass(500);
    await nodes.stop();

    const add = async (from: SimulatedDisk, root: string): Promise<void> => {
      for (const path of from.paths()) {
        await disk.files.makeDirectory(dirname(root + path));
        disk.place(root + path, from.bytesOf(path));
      }
    };
    await add(nodes.system.disk, '/data');
    await add(nodes.disks.get('b')!, '/b');
    const restored = async (dirs: string[], preferred: string[] = []) => {
      const stored = dirs.map((dir) => ({ dir, preferred, identity: { ...identity, clusterId: '0'.repeat(32) } }));
      const { logs, unusedSetAside } = await readStoredNodes({ nodes: stored, skipsDamage: false }, componentsOn(disk));
      return [logs[0]!.stored.copies.map(({ nextOffset }) => nextOffset), unusedSetAside];
    };
    const name = `replica-${id}-of-${log.id}`;
    expect(await restored(['/data'])).toEqual([[1], []]);
    expect(await restored(['/data', '/b/data'])).toEqual([[2], [`/data/set-aside/${name}`]]);
    expect(await restored(['/data', '/b/data'], [name])).toEqual([[1], []]);
  },
);
