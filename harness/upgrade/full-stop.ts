import { deepStrictEqual, match, ok } from 'node:assert';
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { peerProtocol } from '@commitlog/api/peer';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { crashWithJournals, requireReplayed } from './journal-crash.js';
import { copyAsBackup } from './old-backup.js';
import { connectRelease, currentRelease, since } from './release.js';
import { finalize, refusalOf, requireNoWayBack, startWith, statusOf, stopAll, untilWhole } from './replacement.js';
import type { StoredData, Writer } from './stored-data.js';
import type { WrittenData } from './written-data.js';

export interface FullStopSettings {
  readonly writer: Writer;
  readonly written: WrittenData;
  readonly data: readonly StoredData[];
}

const advice = /runs with protocol number \d+.*upgrade all nodes to release 0\.5\.0.*or stop all nodes/;

/**
 * Upgrades from a release whose nodes cannot work with those of this one, and finalizes.
 *
 * @throws Error if a node starts before all others have stopped, or lacks data afterwards
 */
export async function upgradeWithFullStop(
  { writer, written, data }: FullStopSettings,
  say: (step: string) => void,
): Promise<void> {
  const { cluster, release, protocol } = writer;
  await writer.client.close();
  say('nodes of this release refuse to join');
  await requireNewNodeRefuses(cluster);
  // The first node has no `--join`, so it has only its saved contacts to ask.
  const [first, second, last] = cluster.nodes as [NodeProcess, NodeProcess, NodeProcess];
  await requireMemberRefuses(cluster, first);
  await startWith(cluster, release, first);
  await untilWhole(cluster, first, written);

  say(`all nodes stop, and ${first.name} and ${second.name} start with this release`);
  const journaled = protocol >= since.journal ? await crashWithJournals(cluster, release) : undefined;
  await stopAll(cluster);
  if (protocol < since.backups) await copyAsBackup(cluster);
  await startWith(cluster, currentRelease, first, second);
  await until('the lowest number is in use', async () => (await statusOf(cluster)).protocol === peerProtocol.min);
  say(`${last.name} follows`);
  await startWith(cluster, currentRelease, last);
  for (const node of cluster.nodes) await untilWhole(cluster, node, written);
  await requireNoWayBack(cluster, last, release, written);

  say('this release works with the data before the upgrade is final');
  await using client = await connectRelease(currentRelease, cluster);
  if (journaled) await requireReplayed(client, journaled);
  for (const each of data) await each.work({ successor: client, all: [client] });
  await finalize(cluster);
}

async function requireNewNodeRefuses(cluster: ProcessCluster): Promise<void> {
  const node = await cluster.add('newcomer');
  match(await refusalOf(cluster, node, currentRelease), advice);
  ok(!(await readdir(cluster.dataDir(node.name))).includes('IDENTITY'), 'expected that the directory stays new');
  cluster.nodes.pop();
}

async function requireMemberRefuses(cluster: ProcessCluster, node: NodeProcess): Promise<void> {
  await cluster.signal(node, 'SIGTERM');
  const dir = cluster.dataDir(node.name);
  const before = await contentOf(dir);
  match(await refusalOf(cluster, node, currentRelease), advice);
  deepStrictEqual(await contentOf(dir), before);
}

/** The path of everything below a directory, with a hash of each file. */
async function contentOf(dir: string): Promise<Map<string, string | undefined>> {
  const content = new Map<string, string | undefined>();
  for (const entry of await readdir(dir, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    const bytes = entry.isFile() ? await readFile(path) : undefined;
    content.set(path, bytes && createHash('sha1').update(bytes).digest('hex'));
  }
  return content;
}
