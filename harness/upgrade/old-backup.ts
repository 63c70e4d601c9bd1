import { deepStrictEqual } from 'node:assert';
import { cp, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Commitlog } from '@commitlog/client';
import { ProcessCluster } from '../cluster/process-cluster.js';
import { type Copied, requireCutRefused } from './backup-cuts.js';
import { namedLogs } from './named-logs.js';
import { connectRelease, currentRelease, programOf, runRelease, since, valuesOf } from './release.js';
import type { StoredData, Writer } from './stored-data.js';
import type { WrittenData } from './written-data.js';

const backup = 'old-backup';

export async function backUp({ cluster, release }: Writer): Promise<void> {
  await runRelease(cluster, release, `backup ${backup}`);
}

/** The first release has no command for backups. Its users copy the directory of a stopped node. */
export async function copyAsBackup(cluster: ProcessCluster): Promise<void> {
  await cp(cluster.dataDir('n1'), join(cluster.dir, backup), { recursive: true });
}

/** This release restores the backup, and serves it with a cluster of its own. */
export async function requireRestored(
  cluster: ProcessCluster,
  written: WrittenData,
  data: readonly StoredData[],
): Promise<void> {
  await withRestored(cluster, { name: 'restored', source: `../${backup}` }, async (restored) => {
    await using client = await connectRelease(currentRelease, restored);
    deepStrictEqual(await valuesOf(client, 'default', 'linearizable'), written.values);
    for (const each of data) await each.requireRestored(client, restored);
  });
}

/**
 * This release adds a cut to the backup, and copies only the new records. A restore then has all
 * records that the cluster has.
 */
export async function requireContinued(writer: Writer, written: WrittenData, client: Commitlog): Promise<void> {
  const { cluster, protocol } = writer;
  const copied: Copied = JSON.parse(await runRelease(cluster, currentRelease, `backup ${backup} --json`));
  deepStrictEqual(copied.isCut, true);
  if (protocol < since.backupCuts) await requireCutRefused(writer, backup);
  const out = await runRelease(cluster, currentRelease, `restore ${backup} continued --node-id n1 --json`);
  const { logs } = JSON.parse(out) as { logs: { log: string; records: number }[] };
  for (const name of ['default', ...namedLogs]) {
    const { length } = await valuesOf(client, name, 'linearizable');
    const records = logs.find(({ log }) => log === name)?.records;
    const added = copied.logs.find(({ log }) => log === name)?.added;
    const old = name === 'default' ? written.values.length : 1;
    deepStrictEqual({ name, records, added }, { name, records: length, added: length - old });
  }
}

interface RestoreSettings {
  /** The directory of the restored cluster, below that of the original. */
  readonly name: string;
  /** The backup, and any flags of `restore`. */
  readonly source: string;
  /** Variables for the command and the node. */
  readonly environment?: NodeJS.ProcessEnv;
}

/** Restores a backup with this release, and runs a cluster of one node until `check` has ended. */
export async function withRestored(
  cluster: ProcessCluster,
  { name, source, environment = {} }: RestoreSettings,
  check: (restored: ProcessCluster) => Promise<void>,
): Promise<void> {
  const dir = join(cluster.dir, name);
  await mkdir(join(dir, 'data'), { recursive: true });
  const program = programOf(currentRelease);
  const restored = await ProcessCluster.create({ dir, nodes: 1, program, hasKafka: true, environment });
  try {
    const line = `restore ${source} data/n1 --node-id n1 --cluster-name faults`;
    await runRelease(restored, currentRelease, line, { environment });
    await restored.startAll();
    await check(restored);
  } finally {
    await restored.stop();
  }
}
