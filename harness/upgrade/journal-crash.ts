import { deepStrictEqual } from 'node:assert';
import { readdir, readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Commitlog } from '@commitlog/client';
import { inspectLog, readJournal, readLog } from '@commitlog/log';
import { nodeFiles as files } from '@commitlog/runtime/node';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { countInJournal } from '../faults/damage.js';
import { connectRelease, valuesOf } from './release.js';
import { startAllWith } from './replacement.js';

/** A node begins its journal only when several Raft groups wait for their fsyncs at once. */
const logCount = 8;
const attemptsMax = 3;

/** Logs that all have the same values. */
export interface JournaledLogs {
  readonly names: readonly string[];
  readonly values: readonly string[];
}

/**
 * Kills all nodes while the last acknowledged records of some logs are only in their journals.
 *
 * @param release the directory of the release that all nodes run
 */
export async function crashWithJournals(cluster: ProcessCluster, release: string): Promise<JournaledLogs> {
  for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
    const logs = await appendUntilJournaled(cluster, release);
    await Promise.all(cluster.nodes.map((node) => cluster.signal(node, 'SIGKILL')));
    const last = Buffer.from(logs.values.at(-1)!);
    const cuts = await Promise.all(cluster.nodes.map(({ name }) => cutSegments(cluster.dataDir(name), last)));
    if (cuts.flat().length > 0 && cuts.flat().every(Boolean)) return logs;
    // A kill just after a journal has retired these records proves nothing, so it is repeated.
    await startAllWith(cluster, release);
  }
  throw new Error(`expected the last records in the journals, but they were not there in ${attemptsMax} crashes`);
}

/** Checks that the nodes have replayed their journals, and removes the logs. */
export async function requireReplayed(client: Commitlog, { names, values }: JournaledLogs): Promise<void> {
  for (const name of names) {
    deepStrictEqual(await valuesOf(client, name, 'linearizable'), values, `${name} has changed in the crash`);
    await client.logs.delete(name);
  }
}

/** Appends the same values to new logs. The journal of each node has the last one of each log. */
async function appendUntilJournaled(cluster: ProcessCluster, release: string): Promise<JournaledLogs> {
  await using client = await connectRelease(release, cluster);
  const names = await createLogs(client);
  const values: string[] = [];
  const appendToJournals = async (): Promise<boolean> => {
    // No other log has this value, not even a deleted one.
    const value = `<${names[0]} ${values.length}>`;
    await Promise.all(names.map((name) => client.log(name).append(Buffer.from(value))));
    values.push(value);
    const counts = await Promise.all(cluster.nodes.map(({ name }) => countInJournal(cluster.dataDir(name), value)));
    return counts.every((count) => count >= logCount);
  };
  await until('all journals have the last records', appendToJournals, { pauseMs: 0 });
  return { names, values };
}

let createdSets = 0;

async function createLogs(client: Commitlog): Promise<string[]> {
  createdSets += 1;
  const names = Array.from({ length: logCount }, (_, at) => `journaled/${createdSets}/${at}`);
  // With 3 replicas, a log is in a shared group. With 5, it has its own.
  await Promise.all(names.map((name, at) => client.logs.create(name, { replicas: at === 0 ? 3 : 5 })));
  return names;
}

/**
 * Cuts a value and all that follows it off the segments of a killed node. A power cut does the same
 * to writes that were not synced, whereas a kill leaves them in the page cache.
 *
 * @returns for each segment with the value, whether it was cut. It stays whole if the journal
 * cannot restore it
 */
async function cutSegments(dataDir: string, value: Buffer): Promise<boolean[]> {
  const journal = await readJournal({ dir: dataDir }, { files });
  const cuts: boolean[] = [];
  for (const group of await readdir(join(dataDir, 'logs'))) {
    const dir = join(dataDir, 'logs', group, 'log');
    // A replica that is being created or removed has no such directory.
    const names = await readdir(dir).catch((): string[] => []);
    const segment = names.sort().findLast((name) => name.endsWith('.log'));
    if (segment === undefined) continue;
    const path = join(dir, segment);
    const bytes = await readFile(path);
    if (!bytes.includes(value)) continue;
    const place = { dir, cluster: (await inspectLog({ dir }, { files })).identity.cluster };
    const endIndex = async (): Promise<number> => (await readLog(place, { files, journal })).end.index;
    const before = await endIndex();
    await truncate(path, bytes.indexOf(value));
    // The cut is reported as damage if these bytes were synced.
    const isRestored = (await endIndex().catch(() => undefined)) === before;
    if (!isRestored) await writeFile(path, bytes);
    cuts.push(isRestored);
  }
  return cuts;
}
