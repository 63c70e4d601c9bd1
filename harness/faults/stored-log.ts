import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError, logV1 } from '@commitlog/api';
import { batchBytesMaxLargest, batches, records } from '@commitlog/record';
import { bufferOf } from '@commitlog/runtime';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import type { HistoryEvent } from './history.js';

const connectMsMax = 30_000;
const readMsMax = 180_000;
const retryMs = 20;

interface Range {
  /** Empty for `default`. */
  readonly log: string;
  readonly from: number;
}

/** Reads a log to its end on one node: an event for each record, and a digest of all batches. */
export async function storedOn(cluster: ProcessCluster, node: NodeProcess, range: Range): Promise<HistoryEvent[]> {
  const sha256 = createHash('sha256');
  const events: HistoryEvent[] = [];
  for (const bytes of await responsesOf(cluster, node, range)) {
    sha256.update(bytes);
    for (const [offset, value] of recordsIn(bytes)) events.push({ kind: 'stored', node: node.name, offset, value });
  }
  return [...events, { kind: 'digest', node: node.name, sha256: sha256.digest('hex') }];
}

/** The batches of each response to a linearizable read on one node. */
export async function responsesOf(cluster: ProcessCluster, node: NodeProcess, range: Range): Promise<Buffer[]> {
  // The channel may still wait before it connects to a node that was down.
  await cluster.channel(cluster.addressOf(node)).connect(connectMsMax);
  const deadline = performance.now() + readMsMax;
  for (;;) {
    try {
      return await readOnce(cluster, node, range);
    } catch (error) {
      // On a busy machine there may be another election.
      if (!(error instanceof ApiError) || error.retry === 'no' || performance.now() > deadline) throw error;
      await sleep(retryMs);
    }
  }
}

async function readOnce(cluster: ProcessCluster, node: NodeProcess, { log, from }: Range): Promise<Buffer[]> {
  const read = cluster.client(node, logV1.LogDefinition).read({
    ...{ log, from: { $case: 'offset', value: BigInt(from) }, follow: false, responseBytesMax: 0, acceptsGaps: true },
    consistency: logV1.Consistency.LINEARIZABLE,
  });
  const responses: Buffer[] = [];
  for await (const { batches: bytes } of read) responses.push(bufferOf(bytes));
  return responses;
}

/** The records of a response. Values lose the dots that writers pad them with. */
export function* recordsIn(bytes: Uint8Array): Generator<[offset: number, value: string]> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (const batch of batches(buffer, { batchBytesMax: batchBytesMaxLargest })) {
    for (const { offset, value } of records(batch)) yield [offset, value.toString().replace(/\.+$/, '')];
  }
}
