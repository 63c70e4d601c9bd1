import { createHash } from 'node:crypto';
import { ApiError, adminV1, fromStatus, logV1 } from '@commitlog/api';
import { verifyLog } from '@commitlog/log';
import { encodeBatch } from '@commitlog/record';
import { nodeFiles } from '@commitlog/runtime/node';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { until } from '../cluster/waiting.js';
import { isCaughtUp } from '../faults/stage.js';

const batches = 60;
const batchBytes = 64 * 1024;

/** What a release has stored, as it reads it itself. */
export interface WrittenData {
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  /** Of all batches from the start to the end. */
  readonly sha256: string;
  /** Of all records from the start to the end. */
  readonly values: readonly string[];
  /** The last batch of a producer, and its offset. Sent again, it must be recognised. */
  readonly lastBatch: { readonly bytes: () => Buffer; readonly offset: bigint };
}

/**
 * Has a cluster store some of everything: producers, several segments, a trimmed start, changes of
 * members.
 */
export async function writeData(cluster: ProcessCluster): Promise<WrittenData> {
  const leader = await cluster.leader(3);
  const log = cluster.client(leader, logV1.LogDefinition);
  const producers = await Promise.all(['one', 'two'].map((name) => log.openProducer({ log: '', name })));
  const bytesOf = (number: number) => (): Buffer => {
    const { producerId, epoch } = producers[number % 2]!;
    const value = recordValue(number);
    const baseSequence = Math.floor(number / 2);
    return encodeBatch([{ value }], { producerId: Number(producerId), producerEpoch: epoch, baseSequence });
  };
  let last = { baseOffset: 0n };
  for (let number = 0; number < batches; number += 1) last = await append(cluster, leader, bytesOf(number)());
  const admin = cluster.client(leader, adminV1.AdminServiceDefinition);
  await admin.trimLog({ log: '', beforeOffset: BigInt(batches / 4) });
  const removed = cluster.nodes.find((node) => node !== leader)!.name;
  await admin.removeMember({ nodeId: removed }, { timeoutMs: 30_000 });
  await admin.addMember({ nodeId: removed });
  await until(`${removed} is a member again`, () => isCaughtUp(cluster, removed));
  await cluster.leader(3);
  const { startOffset, endOffset } = await admin.getLogInfo({ log: '' });
  const sha256 = await digestOf(cluster, leader, startOffset, endOffset);
  const values = Array.from({ length: batches }, (_, number) => `${recordValue(number)}`).slice(Number(startOffset));
  const lastBatch = { bytes: bytesOf(batches - 1), offset: last.baseOffset };
  return { startOffset, endOffset, sha256, values, lastBatch };
}

function recordValue(number: number): Buffer {
  return Buffer.alloc(batchBytes, `${number} `);
}

/** @throws Error when a node, which runs another release by now, does not have all of it */
export async function requireWhole(cluster: ProcessCluster, node: NodeProcess, written: WrittenData): Promise<void> {
  const { startOffset, endOffset, sha256 } = written;
  const info = await cluster.client(node, adminV1.AdminServiceDefinition).getLogInfo({ log: '' });
  if (info.startOffset !== startOffset) {
    throw new Error(`expected the log of ${node.name} to start at ${startOffset}, found ${info.startOffset}`);
  }
  if ((await digestOf(cluster, node, startOffset, endOffset)) !== sha256) {
    throw new Error(`${node.name} has other records from ${startOffset} to ${endOffset} than the old release wrote`);
  }
}

/** @throws Error when the leader appends a batch again that the old release has stored */
export async function requireProducersKnown(cluster: ProcessCluster, { lastBatch }: WrittenData): Promise<void> {
  const { baseOffset, isDuplicate } = await append(cluster, await cluster.leader(), lastBatch.bytes());
  if (isDuplicate && baseOffset === lastBatch.offset) return;
  throw new Error(`a batch at offset ${lastBatch.offset} was sent again, and appended at ${baseOffset}`);
}

/** Reads every byte of the log of a node that is stopped. @throws Error that lists the damage */
export async function requireSound(cluster: ProcessCluster, { name }: NodeProcess): Promise<void> {
  const { isSound, findings } = await verifyLog(
    { dir: `${cluster.dataDir(name)}/logs/default/log` },
    { files: nodeFiles },
  );
  if (!isSound) throw new Error(`the log of ${name} is damaged: ${JSON.stringify(findings)}`);
}

/** Sends a batch to a node once. @param log empty for `default` */
export async function append(
  cluster: ProcessCluster,
  node: NodeProcess,
  batch: Buffer,
  log = '',
): Promise<logV1.Appended> {
  const stream = cluster.client(node, logV1.LogDefinition).append({ timeoutMs: 30_000 });
  void stream.write({ log, batch });
  stream.end();
  for await (const { result } of stream) {
    if (result?.$case === 'appended') return result.value;
    if (result?.$case === 'error') throw fromStatus(result.value);
  }
  throw new ApiError('UNAVAILABLE', 'the stream ended without an answer');
}

async function digestOf(cluster: ProcessCluster, node: NodeProcess, from: bigint, to: bigint): Promise<string> {
  const sha256 = createHash('sha256');
  const read = cluster.client(node, logV1.LogDefinition).read({
    ...{ log: '', from: { $case: 'offset', value: from }, follow: false, consistency: 0 },
    // One batch at a time, so that the end does not depend on what was appended since.
    responseBytesMax: 1,
  });
  for await (const { batches: bytes, nextOffset } of read) {
    sha256.update(bytes);
    if (nextOffset >= to) break;
  }
  return sha256.digest('hex');
}
