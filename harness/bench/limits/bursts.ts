/** The limits of `docs/limits.md`, each as calls that begin in the same moment. */

import { once as nextEvent } from 'node:events';
import { readFile } from 'node:fs/promises';
import { get } from 'node:https';
import { createSecureContext } from 'node:tls';
import { ApiChannel, groupsV1, logV1 } from '@commitlog/api';
import type { Commitlog, WorkerSettings } from '@commitlog/client';
import { Pace } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import { descriptorSharesOf } from '../../../apps/agent/src/connection-limits.js';
import { descriptorsMax } from '../../../apps/agent/src/node/descriptors.js';
import { forEachNumber } from '../../../scripts/kit/load.js';
import { kafkajsOf, patientKafkajs } from '../../cluster/kafka-access.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';

export interface Stage {
  readonly count: number;
  readonly cluster: ProcessCluster;
  /** Has the default settings. */
  readonly client: Commitlog;
  /** Has a deadline of ten minutes, for calls that together take longer than the default. */
  readonly patient: Commitlog;
}

export interface Burst {
  /** Some leave a little room for the second client. */
  readonly limit: number;
  /** Is not measured. @returns a function that begins all calls */
  readonly prepare: (stage: Stage) => Promise<() => Promise<unknown>[]>;
}

const value = Buffer.from('a record');
const logsMax = 49_990;
/** 10,000 with a `ulimit -n` of 32,768. The nodes have the same one as this process. */
const { httpConnectionsMax } = descriptorSharesOf(descriptorsMax(), { hasHttp: true, kafkaListeners: 1 });
/**
 * One process plays all clients, and needs more CPU time for a handshake than a node. If it began
 * all in one turn, it would miss their time limits by itself. It does not wait for the node.
 */
const dialing = new Pace({ clock: nodeClock }, 8);

export const bursts: Readonly<Record<string, Burst>> = {
  'create-logs': each(logsMax, ({ patient }, at) => patient.logs.create(`chat/${at}`)),
  'long-names': each(20_000, ({ patient }, at) => patient.logs.create(`${'a'.repeat(249)}/${'b'.repeat(249)}/${at}`)),
  'first-appends': each(logsMax, ({ client }, at) => client.log(`chat/${at}`).append(value), createLogs),
  'delete-logs': each(logsMax, ({ patient }, at) => patient.logs.delete(`chat/${at}`), fillLogs),
  'purge-logs': each(logsMax, ({ patient }, at) => patient.logs.purge(`chat/${at}`), deleteLogs),
  partitions: each(
    1024,
    ({ client }, at) => client.log(`wide/${at}`).append(value),
    ({ patient, count }) => patient.logs.create('wide', { partitions: count }),
  ),
  reads: each(10_000, ({ client }) => firstOf(client.log('chat/0').read({ follow: true })), fillOneLog),
  'reads-of-logs': each(10_000, ({ client }, at) => firstOf(client.log(`chat/${at}`).read({ follow: true })), fillLogs),
  'new-groups': each(10_000, ({ client }, at) => consume(client, { group: `g${at}`, logs: 'chat/0' }, 1), fillOneLog),
  'groups-and-cursors': each(
    99_990,
    ({ patient }, at) => patient.groups.reset(`g${at}`, { to: 'start', logs: ['chat/0'] }),
    fillOneLog,
  ),
  'logs-of-worker': once(
    20_000,
    ({ client, count }) => consume(client, { group: 'g', logs: 'chat/*' }, count),
    fillLogs,
  ),
  patterns: each(32, ({ client }, at) => consume(client, { group: 'g', logs: `chat/${at}/*` }, 1), fillPatterns),
  'transactional-ids': each(100_000, ({ cluster }) =>
    cluster.client(cluster.nodes[0]!, groupsV1.GroupsDefinition).createTransactionalId({}, { timeoutMs: 600_000 }),
  ),
  'logs-in-transaction': once(
    4096,
    ({ client, count }) => client.transaction(times(count, (at) => ({ log: `chat/${at}`, records: [{ value }] }))),
    fillLogs,
  ),
  quotas: each(1000, ({ client }, at) => client.quotas.set('append', `subject-${at}`, 1_000_000)),
  'large-records': each(64, ({ client }, at) => client.log(`chat/${at}`).append(Buffer.alloc(8_388_000)), fillLogs),
  keys: once(1000, ({ client, count }) => consumeByKey(client, 100 * count), fillKeys(1000)),
  'one-key': once(500_000, ({ client, count }) => consumeByKey(client, count), fillKeys(1)),
  producers: each(
    99_990,
    ({ patient }, at) =>
      patient
        .log('chat/0')
        .producer({ name: `p${at}` })
        .append(value),
    fillOneLog,
  ),
  moves: each(200, ({ patient }, at) => compact(patient, `chat/${at}`), fillLogs),
  connections: each(4000, ({ cluster }) => connectAndAsk(cluster)),
  'kafka-connections': each(4000, async ({ cluster }) => (await kafkajsOf(cluster, patientKafkajs)).admin().connect()),
  'http-connections': { limit: httpConnectionsMax - 10, prepare: prepareHttpReads },
};

/** A burst of one call for each number below the count. */
function each(
  limit: number,
  call: (stage: Stage, at: number) => Promise<unknown>,
  setUp?: (stage: Stage) => Promise<unknown>,
): Burst {
  const prepare: Burst['prepare'] = async (stage) => {
    await setUp?.(stage);
    return () => times(stage.count, (at) => call(stage, at));
  };
  return { limit, prepare };
}

/** A burst that is a single call. */
function once(
  limit: number,
  call: (stage: Stage) => Promise<unknown>,
  setUp: (stage: Stage) => Promise<unknown>,
): Burst {
  const prepare: Burst['prepare'] = async (stage) => {
    await setUp(stage);
    return () => [call(stage)];
  };
  return { limit, prepare };
}

function times<T>(count: number, make: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => make(at));
}

function gently(count: number, call: (at: number) => Promise<unknown>): Promise<void> {
  return forEachNumber({ count, inFlight: 100 }, call);
}

function createLogs({ patient, count }: Stage): Promise<void> {
  return gently(count, (at) => patient.logs.create(`chat/${at}`));
}

async function fillLogs(stage: Stage): Promise<void> {
  await createLogs(stage);
  await gently(stage.count, (at) => stage.patient.log(`chat/${at}`).append(value));
}

function fillOneLog(stage: Stage): Promise<void> {
  return fillLogs({ ...stage, count: 1 });
}

async function deleteLogs(stage: Stage): Promise<void> {
  await fillLogs(stage);
  await gently(stage.count, (at) => stage.patient.logs.delete(`chat/${at}`));
}

function fillPatterns({ patient, count }: Stage): Promise<void> {
  return gently(count, async (at) => {
    await patient.logs.create(`chat/${at}/a`);
    await patient.log(`chat/${at}/a`).append(value);
  });
}

function fillKeys(keys: number): (stage: Stage) => Promise<void> {
  return async ({ patient, count }) => {
    await patient.logs.create('jobs');
    const producer = patient.log('jobs').producer();
    for (let at = 0; at < (keys === 1 ? count : 100 * count); at += 1) {
      if (!producer.write(value, { key: `${at % keys}` })) await producer.ready;
    }
    await producer.close();
  };
}

/** The read stays open. */
function firstOf(reading: AsyncIterable<unknown>): Promise<unknown> {
  return reading[Symbol.asyncIterator]().next();
}

/** Settles when a new worker has got this number of records. Rejects if it had an error. */
function consume(client: Commitlog, options: WorkerSettings<Uint8Array>, count: number): Promise<void> {
  return new Promise((resolve, reject) => {
    let handled = 0;
    let failure: Error | undefined;
    const handle = (): void => {
      handled += 1;
      if (handled < count) return;
      if (failure === undefined) resolve();
      else reject(new Error(`a worker has recovered from: ${failure.message}`));
    };
    const error = (cause: Error): void => {
      failure ??= cause;
    };
    client
      .consumer({ ...options, on: { error } })
      .run(handle)
      .catch(reject);
  });
}

function consumeByKey(client: Commitlog, count: number): Promise<void> {
  return consume(client, { group: 'g', logs: 'jobs', concurrency: { by: 'key', running: 1000 } }, count);
}

/** A small log moves to a Raft group of its own for that. */
async function compact(client: Commitlog, log: string): Promise<void> {
  await client.logs.change(log, { compact: true });
  await client.logs.compact(log);
}

async function connectAndAsk(cluster: ProcessCluster): Promise<unknown> {
  await dialing.next();
  const target = cluster.addressOf(cluster.nodes[0]!);
  const channel = new ApiChannel({ target }, { credentials: cluster.credentials('writer') });
  cluster.stopped.addEventListener('abort', () => channel.close());
  return await channel.client(logV1.LogDefinition).getServers({ log: '' });
}

/** Each live read has a connection of its own, and stays open. */
async function prepareHttpReads(stage: Stage): Promise<() => Promise<unknown>[]> {
  const { count, cluster, patient } = stage;
  await fillOneLog(stage);
  const { token } = await patient.logs.createToken({ logs: 'chat/0', allow: 'consume' });
  const { host, httpPort } = cluster.nodes[0]!;
  const secureContext = createSecureContext({ ca: await readFile(cluster.tlsFiles('writer').ca) });
  const options = { secureContext, headers: { authorization: `Bearer ${token}` } };
  const read = async (): Promise<void> => {
    const request = get(`https://${host}:${httpPort}/streams/chat/0?offset=-1&live=sse`, options);
    const [response] = await nextEvent(request, 'response');
    // The end of the cluster breaks the connection.
    for (const emitter of [request, response]) emitter.on('error', () => {});
    if (response.statusCode !== 200) throw new Error(`expected the status OK, got "${response.statusMessage}"`);
    await nextEvent(response, 'data');
  };
  return () => times(count, read);
}
