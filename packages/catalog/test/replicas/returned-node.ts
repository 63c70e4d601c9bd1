import { DataDirectory, Quarantine } from '@commitlog/cluster';
import { componentsOn, newDisk } from '@commitlog/cluster/test/identity/simulated-directory.js';
import { LogNodes } from './log-nodes.js';

/** Starts node `a` after the cluster has replaced its replica. */
export async function returned({ hasCopyRun }: { hasCopyRun: boolean }) {
  const nodes = await LogNodes.open('returned');
  const log = await nodes.create('orders');
  const { replicas } = await nodes.settled(log, ['a wanted', 'b wanted', 'c wanted']);
  const { id } = replicas.find(({ node }) => node === 'a')!;
  await nodes.system.pass(500);
  await nodes.cutPower('a', 'kept');
  await nodes.start('d');
  nodes.setState('a', 'gone');
  await nodes.system.pass(5000);
  const disk = nodes.disks.get('a')!;
  disk.place('/data/IDENTITY', (await newDisk()).bytesOf('/data/IDENTITY'));
  disk.place('/data/COMMITS', disk.bytesOf('/COMMITS'));
  const directory = await DataDirectory.open('/data', disk);
  const quarantine = await Quarantine.open(directory, { ...componentsOn(disk), clock: nodes.system.clock });
  quarantine.generations.learn([{ storageId: 'b', run: 'x', first: 1, count: 5 }]);
  quarantine.generations.learn([{ storageId: 'b', run: 'y', first: hasCopyRun ? 5 : 6, count: 9 }]);
  // Another replica, whose doubt has ended.
  quarantine.commits.set('busy', 'a@busy', { index: 1, term: 1 });
  nodes.quarantines.set('a', quarantine);
  await nodes.start('a');
  await nodes.system.pass(7000);
  return { nodes, log, id, disk, alarms: () => [...quarantine.alarms()].map(({ kind }) => kind) };
}
