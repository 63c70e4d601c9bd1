/** A real S3 server on loopback, for the tests of all packages and for the harness. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { freePorts } from '@commitlog/runtime/node';
import { S3Bucket } from '../../src/s3/index.js';
import { clearAwsVariables, environmentFor } from './environment.js';
import { installSeaweedFs } from './seaweedfs.js';

export { canStartS3Server, installSeaweedFs } from './seaweedfs.js';

export interface S3Server {
  readonly endpoint: string;
  /** The `AWS_*` variables with endpoint, region and keys, for `S3Bucket` or a child process. */
  readonly environment: Readonly<Record<string, string>>;
  /** The same with keys that may only list and read. */
  readonly readOnlyEnvironment: Readonly<Record<string, string>>;
  /** Returns the address of an unused prefix. */
  newUrl(): string;
  /** Kills the process that answers S3 requests. The objects stay. */
  stop(): Promise<void>;
  /** Starts a stopped server on the same port, and waits until it stores objects. */
  start(): Promise<void>;
  /** Stops the server, and removes its data. */
  close(): Promise<void>;
}

interface Ports {
  readonly http: number;
  readonly grpc: number;
}

type Services = Readonly<Record<'master' | 'volume' | 'filer', Ports>>;

interface Running {
  hasEnded(): boolean;
  output(): string;
  kill(): Promise<void>;
}

const bucketUrl = 's3://commitlog-test';
const startMsMax = 120_000;

/**
 * Installs and starts SeaweedFS. It also removes all `AWS_*` settings from this process.
 *
 * Share one server between tests, because its storage holds back writes for its first 15 s. The S3
 * gateway is a process of its own, so that a restart does not wait for that again.
 */
export async function startS3Server(): Promise<S3Server> {
  const server = await createS3Server();
  await server.start().catch(async (error: unknown) => {
    await server.close();
    throw error;
  });
  return server;
}

/** Like {@link startS3Server}, but the caller calls `start`, and can do other work before. */
export async function createS3Server({ allowsUnsigned = false } = {}): Promise<S3Server> {
  clearAwsVariables();
  const program = await installSeaweedFs();
  const s3 = await newPorts();
  const services = { master: await newPorts(), volume: await newPorts(), filer: await newPorts() };
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-s3-'));
  const endpoint = `http://127.0.0.1:${s3.http}`;
  const environment = environmentFor(endpoint);
  const readOnlyEnvironment = { ...environment, AWS_ACCESS_KEY_ID: 'test-reader-key' };
  const identities = [identityOf(environment, ['Admin']), identityOf(readOnlyEnvironment, ['Read', 'List'])];
  if (allowsUnsigned) identities.push({ name: 'anonymous', actions: ['Read', 'List', 'Write'] });
  await writeFile(join(dir, 's3.json'), JSON.stringify({ identities }));
  const storage = run([program, ...storageArguments(dir, services)], dir);
  let gateway: Running | undefined;
  let prefixes = 0;
  const server: S3Server = {
    endpoint,
    environment,
    readOnlyEnvironment,
    newUrl: () => `${bucketUrl}/test-${++prefixes}`,
    async start() {
      gateway ??= run([program, ...gatewayArguments(dir, s3, services)], dir);
      await untilReady([storage, gateway], environment);
    },
    async stop() {
      await gateway?.kill();
      gateway = undefined;
    },
    async close() {
      await Promise.all([server.stop(), storage.kill()]);
      // No flag moves these sockets into the server's directory.
      for (const [name, { grpc }] of Object.entries(services)) {
        await rm(`/tmp/seaweedfs-${name}-grpc-${grpc}.sock`, { force: true });
      }
      await rm(dir, { recursive: true, force: true });
    },
  };
  return server;
}

function identityOf(environment: S3Server['environment'], actions: readonly string[]): object {
  const { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey } = environment;
  return { name: accessKey, credentials: [{ accessKey, secretKey }], actions };
}

async function newPorts(): Promise<Ports> {
  const [http, grpc] = await freePorts(2);
  return { http: http!, grpc: grpc! };
}

function storageArguments(dir: string, services: Services): string[] {
  return [
    '-logtostderr',
    'server',
    `-dir=${dir}`,
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-master.telemetry=false',
    // Otherwise the only master waits 10 to 20 s for an election.
    '-master.peers=none',
    '-master.electionTimeout=500ms',
    '-master.volumeSizeLimitMB=1024',
    '-volume.max=100',
    '-volume.minFreeSpace=0',
    '-filer',
    `-filer.localSocket=${dir}/filer.sock`,
    ...Object.entries(services).flatMap(([name, { http, grpc }]) => [
      `-${name}.port=${http}`,
      `-${name}.port.grpc=${grpc}`,
    ]),
  ];
}

function gatewayArguments(dir: string, { http, grpc }: Ports, { filer }: Services): string[] {
  return [
    '-logtostderr',
    's3',
    '-ip.bind=127.0.0.1',
    `-port=${http}`,
    `-port.grpc=${grpc}`,
    '-port.iceberg=0',
    `-filer=127.0.0.1:${filer.http}.${filer.grpc}`,
    `-config=${dir}/s3.json`,
    `-localSocket=${dir}/s3.sock`,
  ];
}

/** Runs a program until its input is closed, so that it also ends if this process is killed. */
function run(command: readonly string[], dir: string): Running {
  const script = 'exec 3<&0; (read -r _ <&3; kill -9 $$) & exec "$@"';
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...command], {
    cwd: dir,
    env: { HOME: dir, TMPDIR: dir },
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  const closed = once(child, 'close');
  let output = '';
  child.stderr.on('data', (chunk: Buffer) => {
    output = `${output}${chunk}`.slice(-8000);
  });
  return {
    hasEnded: () => child.exitCode !== null || child.signalCode !== null,
    output: () => output,
    async kill() {
      child.stdin.destroy();
      await closed;
    },
  };
}

async function untilReady(processes: readonly Running[], environment: S3Server['environment']): Promise<void> {
  const bucket = new S3Bucket({ url: bucketUrl }, { environment });
  const signal = AbortSignal.timeout(startMsMax);
  for (;;) {
    try {
      // The first write creates the bucket. Only the second waits for the end of the warm-up.
      for (const key of ['created', 'ready']) await bucket.put(key, Buffer.alloc(4096), { signal });
      await bucket.get('ready', { signal });
      return;
    } catch (cause) {
      if (signal.aborted || processes.some((each) => each.hasEnded())) {
        throw new Error(`SeaweedFS did not start:\n${processes.map((each) => each.output()).join('\n')}`, { cause });
      }
    } finally {
      bucket.close();
    }
    await setTimeout(100);
  }
}
