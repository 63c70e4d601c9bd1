import { createHash } from 'node:crypto';
import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { logV1 } from '@commitlog/api';
import { verifyLog } from '@commitlog/log';
import { batchBytesMaxLargest, batches, nextOffsetOf } from '@commitlog/record';
import { nodeFiles } from '@commitlog/runtime/node';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';

/** A sealed segment before it was damaged. */
export interface Damage {
  /** Digest of its batches. */
  readonly sha256: string;
  /** Index of its first batch, which identifies the segment. */
  readonly baseIndex: string;
}

export const logOf = (dataDir: string): string => join(dataDir, 'logs', 'default', 'log');

/**
 * How often a text is in a node's journal. `hasJournal` in `IDENTITY` would say too little, because
 * a node stores it before the first round, and syncs its segments until then.
 *
 * @throws Error if the node has no journal
 */
export async function countInJournal(dataDir: string, text: string): Promise<number> {
  const bytes = await readFile(join(dataDir, 'JOURNAL'));
  let count = 0;
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) count += 1;
  return count;
}

/**
 * Flips a bit in the middle of a sealed segment. The node must be down.
 *
 * @throws Error if there is no sealed segment, or if `verifyLog` does not detect the damage
 */
export async function flipByte(dataDir: string): Promise<Damage> {
  const directory = logOf(dataDir);
  const segments = (await readdir(directory)).filter((name) => name.endsWith('.log')).sort();
  const sizes = await Promise.all(
    segments.slice(0, -1).map(async (name) => (await readFile(join(directory, name))).length),
  );
  const name = segments[sizes.indexOf(Math.max(...sizes))];
  if (name === undefined) throw new Error(`${directory} has no sealed segment`);
  const path = join(directory, name);
  const sha256 = await digestOf(path);
  await flip(path);
  const { isSound, findings } = await verifyLog({ dir: directory }, { files: nodeFiles });
  if (isSound || !findings.some(({ file, severity }) => file === name && severity === 'damage')) {
    throw new Error(`${path}: expected damage after a bit was flipped, found ${JSON.stringify(findings)}`);
  }
  return { sha256, baseIndex: baseOf(name) };
}

/**
 * Whether a damaged replica serves the same batches as a healthy one, and its segment has the same
 * content as before.
 */
export async function isRepaired(
  cluster: ProcessCluster,
  damaged: NodeProcess,
  healthy: NodeProcess,
  { baseIndex, sha256 }: Damage,
): Promise<boolean> {
  const { commitlog_log_end_offset: end } = await cluster.gauges(healthy);
  if ((await served(cluster, damaged, end!)) !== (await served(cluster, healthy, end!))) return false;
  const directory = logOf(cluster.dataDir(damaged.name));
  const file = (await readdir(directory)).find((name) => name.endsWith('.log') && baseOf(name) === baseIndex);
  const { commitlog_raft_unreadable_batches: unreadable } = await cluster.gauges(damaged);
  return unreadable === 0 && file !== undefined && (await digestOf(join(directory, file))) === sha256;
}

/** Digest of the batches that a node serves up to an offset. */
async function served(cluster: ProcessCluster, node: NodeProcess, end: number): Promise<string> {
  const sha256 = createHash('sha256');
  const from = { $case: 'start' as const, value: true };
  const request = { log: '', from, follow: false, responseBytesMax: 0, consistency: logV1.Consistency.LINEARIZABLE };
  for await (const { batches: bytes } of cluster.client(node, logV1.LogDefinition).read(request)) {
    const run = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    for (const batch of batches(run, { batchBytesMax: batchBytesMaxLargest })) {
      if (nextOffsetOf(batch) > end) return sha256.digest('hex');
      sha256.update(batch);
    }
  }
  return sha256.digest('hex');
}

async function flip(path: string): Promise<void> {
  const file = await open(path, 'r+');
  try {
    const position = Math.floor((await file.stat()).size / 2);
    const byte = Buffer.alloc(1);
    await file.read(byte, 0, 1, position);
    byte[0]! ^= 0x10;
    await file.write(byte, 0, 1, position);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Digest of a segment's batches, without the header, which differs after a repair. */
async function digestOf(segment: string): Promise<string> {
  const headerBytes = 64;
  return createHash('sha256')
    .update((await readFile(segment)).subarray(headerBytes))
    .digest('hex');
}

function baseOf(segment: string): string {
  return segment.slice(0, segment.indexOf('-'));
}
