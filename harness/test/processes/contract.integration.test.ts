import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { createTestCluster } from '@commitlog/agent';
import {
  type ChannelCredentials,
  type ChannelOptions,
  type Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  credentials,
  loadPackageDefinition,
  type ServiceError,
  status,
} from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { ProcessCluster } from '../../cluster/process-cluster.js';
import { TraceRecorder } from '../../faults/trace-recorder.js';
import { leaveTimeline } from './leave-timeline.js';

const definition = loadSync(fileURLToPath(new URL('old-client.proto', import.meta.url)), {
  longs: Number,
  defaults: true,
});
const { Log } = (loadPackageDefinition(definition) as unknown as Contract).log.v1;

type LogConstructor = new (address: string, credentials: ChannelCredentials, options: ChannelOptions) => LogClient;

interface Contract {
  readonly log: { readonly v1: { readonly Log: LogConstructor } };
}

type Unary = (request: object, callback: (error: ServiceError | null, response: unknown) => void) => void;

interface LogClient extends Client {
  Produce: Unary;
  Consume: Unary;
  GetServers: Unary;
  ConsumeStream(request: object): ClientReadableStream<{ readonly record: { value: Buffer; offset: number } }>;
  ProduceStream(): ClientDuplexStream<object, { readonly offset: number }>;
}

interface Server {
  readonly id: string;
  readonly rpcAddr: string;
  readonly isLeader: boolean;
}

/** A client built from that contract with grpc-js and certificates, without our code. */
describe('a client of the earlier service, against three processes', () => {
  let cluster: ProcessCluster;
  let recorder: TraceRecorder;
  const clients = new Map<string, LogClient>();

  beforeAll(async () => {
    cluster = await ProcessCluster.create();
    recorder = new TraceRecorder(cluster.nodes);
    await cluster.startAll();
    for (const subject of ['writer', 'stranger']) {
      const [ca, key, cert] = await Promise.all(
        ['ca/ca.crt', `${subject}.key`, `${subject}.crt`].map((name) => readFile(join(cluster.dir, name))),
      );
      for (const { port } of cluster.nodes) {
        const address = `127.0.0.1:${port}`;
        // grpc-js sends the host as the TLS server name, and Node.js 26 refuses an IP address
        // there.
        const options = { 'grpc.ssl_target_name_override': 'localhost' };
        clients.set(`${subject} ${address}`, new Log(address, credentials.createSsl(ca, key, cert), options));
      }
    }
  });
  beforeEach(({ onTestFailed, task }) => onTestFailed(() => leaveTimeline(recorder, task.name)));
  afterAll(async () => {
    recorder.stop();
    for (const client of clients.values()) client.close();
    await cluster.stop();
  });

  const clientOf = ({ rpcAddr }: Pick<Server, 'rpcAddr'>, subject = 'writer') => clients.get(`${subject} ${rpcAddr}`)!;
  const somewhere = () => ({ rpcAddr: cluster.addressOf(cluster.nodes[0]!) });

  /**
   * That client's resolver needs no grant. Its balancer appends to the leader and reads from the
   * followers.
   */
  async function picked(): Promise<{ leader: Server; followers: Server[] }> {
    // On a busy machine an election may be in progress.
    return await vi.waitFor(async () => {
      const { servers } = (await unary(clientOf(somewhere(), 'stranger'), 'GetServers', {})) as { servers: Server[] };
      const leaders = servers.filter(({ isLeader }) => isLeader);
      expect(leaders).toHaveLength(1);
      return { leader: leaders[0]!, followers: servers.filter(({ isLeader }) => !isLeader) };
    }, 120_000);
  }

  it('offsets start at 0 without a gap, and followers serve the records', async () => {
    const { leader, followers } = await picked();
    expect(followers).toHaveLength(2);
    for (const [at, text] of ['tea', 'milk', 'sugar'].entries()) {
      const sent = { value: Buffer.from(text), offset: 77, term: 77, type: 7 };
      expect(await unary(clientOf(leader), 'Produce', { record: sent })).toEqual({ offset: at });
      for (const follower of followers) {
        const { record } = (await unary(clientOf(follower), 'Consume', { offset: at })) as { record: unknown };
        expect(record).toEqual({ value: Buffer.from(text), offset: at, term: expect.any(Number), type: 0 });
      }
    }
  });

  it('responses of a stream are in order, and a stream from the start waits for more', async () => {
    const { leader, followers } = await picked();
    const stream = clientOf(leader).ProduceStream();
    const answers: number[] = [];
    stream.on('data', ({ offset }: { offset: number }) => answers.push(offset));
    for (let at = 3; at < 20; at += 1) stream.write({ record: { value: Buffer.from(`record ${at}`) } });
    stream.end();
    await once(stream, 'end');
    expect(answers).toEqual(Array.from({ length: 17 }, (_, at) => at + 3));

    const consumed = clientOf(followers[0]!).ConsumeStream({ offset: 2 });
    const seen: string[] = [];
    for await (const { record } of consumed) {
      seen.push(`${record.offset} ${record.value}`);
      if (record.offset === 19) await unary(clientOf(leader), 'Produce', { record: { value: Buffer.from('late') } });
      if (record.offset === 20) break;
    }
    expect(seen).toEqual(['2 sugar', ...answers.map((offset) => `${offset} record ${offset}`), '20 late']);
  });

  it('an offset past the end returns the readable offsets', async () => {
    const { leader } = await picked();
    const error = await refused(unary(clientOf(leader), 'Consume', { offset: 1000 }));
    expect(error.code).toBe(status.OUT_OF_RANGE);
    const details = detailsOf(error);
    expect(details.ErrorInfo!.metadata).toMatchObject({ start: '0', end: '21' });
    expect(details.LocalizedMessage).toEqual({ locale: 'en', message: expect.stringContaining('1000') });
  });

  it('refuses exactly the calls for which a subject has no grant', async () => {
    const { leader } = await picked();
    const client = clientOf(leader, 'stranger');
    const denied = { code: status.PERMISSION_DENIED };
    expect(await refused(unary(client, 'Produce', { record: { value: Buffer.from('x') } }))).toMatchObject(denied);
    expect(await refused(unary(client, 'Consume', { offset: 0 }))).toMatchObject(denied);
    const [consumed] = await once(client.ConsumeStream({ offset: 0 }), 'error');
    expect(consumed).toMatchObject(denied);
    const stream = client.ProduceStream();
    stream.write({ record: { value: Buffer.from('x') } });
    const [produced] = await once(stream, 'error');
    expect(produced).toMatchObject(denied);
  });

  it('the client of docs/writing-a-client.md appends each record once although the leader is killed', async () => {
    const { leader } = await picked();
    const client = clientOf(leader);
    const start = ((await unary(client, 'Produce', { record: { value: Buffer.from('start') } })) as { offset: number })
      .offset;
    const example = fileURLToPath(new URL('../../../apps/agent/examples/plain-client.mjs', import.meta.url));
    const servers = cluster.nodes.map((node) => cluster.addressOf(node)).join(',');
    const tls = ['ca/ca.crt', 'writer.crt', 'writer.key'].map((name) => join(cluster.dir, name));
    const child = spawn(process.execPath, [example, servers, '400', ...tls], { stdio: ['ignore', 'pipe', 'inherit'] });
    const exited = once(child, 'exit');
    const lines = createInterface(child.stdout);
    const offsets: number[] = [];
    const killed = cluster.nodes.find((node) => cluster.addressOf(node) === leader.rpcAddr)!;
    for await (const line of lines) {
      offsets.push(Number(line));
      if (offsets.length === 40) await cluster.signal(killed, 'SIGKILL');
    }
    expect(await exited).toEqual([0, null]);
    expect(offsets).toEqual(Array.from({ length: 400 }, (_, at) => start + 1 + at));

    const follower = cluster.nodes.find((node) => node !== killed)!;
    const consumed = clientOf({ rpcAddr: cluster.addressOf(follower) }).ConsumeStream({ offset: start + 1 });
    const values: string[] = [];
    for await (const { record } of consumed) if (values.push(`${record.value}`) === 400) break;
    expect(values).toEqual(Array.from({ length: 400 }, (_, at) => `record ${at}`));
  });
});

it('with legacy-clients, that client gets status 404 past the end, and may wait there', async () => {
  const cluster = await createTestCluster({ nodes: 1, settings: { 'legacy-clients': true } });
  const client = new Log(cluster.addresses[0]!, credentials.createInsecure(), {});
  onTestFinished(async () => {
    client.close();
    await cluster.stop();
  });
  expect(await refused(unary(client, 'Consume', { offset: 0 }))).toMatchObject({ code: 404 });
  const stream = client.ConsumeStream({ offset: 1 }).on('error', () => {});
  const next = once(stream, 'data');
  for (const value of ['tea', 'milk']) await unary(client, 'Produce', { record: { value: Buffer.from(value) } });
  expect(await next).toMatchObject([{ record: { value: Buffer.from('milk'), offset: 1, term: 0 } }]);
  stream.cancel();
});

function unary(client: LogClient, method: 'Produce' | 'Consume' | 'GetServers', request: object): Promise<unknown> {
  return new Promise((resolve, reject) => {
    client[method](request, (error: ServiceError | null, response: unknown) =>
      error ? reject(error) : resolve(response),
    );
  });
}

async function refused(call: Promise<unknown>): Promise<ServiceError> {
  const answer = await call.then(
    (response) => new Error(`answered with ${JSON.stringify(response)}`),
    (error: unknown) => error,
  );
  return answer as ServiceError;
}

interface Status {
  readonly details: readonly { readonly typeUrl: string; readonly value: Buffer }[];
}

/** The details in the trailer of a failed call, by the last part of their type names. */
function detailsOf({ metadata }: ServiceError): Record<string, Record<string, unknown>> {
  const details = definition['log.v1.Details'] as ServiceDefinition;
  const decode = (type: string, bytes: Buffer): object => details[`Of${type}`]!.requestDeserialize(bytes);
  const found = decode('Status', metadata.get('grpc-status-details-bin')[0] as Buffer) as Status;
  const named = found.details.map(({ typeUrl, value }) => {
    const name = typeUrl.slice(typeUrl.lastIndexOf('.') + 1);
    return [name, decode(name, value)] as const;
  });
  return Object.fromEntries(named) as Record<string, Record<string, unknown>>;
}
