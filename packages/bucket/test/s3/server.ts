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

export { canStartS3Server } from './seaweedfs.js';

export interface S3Server {
  readonly endpoint: string;
  /** The `AWS_*` variables with endpoint, region and keys, for `S3Bucket` or a child process. */
  readonly environment: Readonly<Record<string, string>>;
  /** The same with keys that may only list and read. */
  readonly readOnlyEnvironment: Readonly<Record<string, string>>;
  /** Returns the address of an unused prefix. */
  newUrl(): string;
  /** Kills the server, and keeps its data. */
  stop(): Promise<void>;
  /** Starts a stopped server on the same port, and waits until it stores objects. */
  start(): Promise<void>;
  /** Stops the server, and removes its data. */
  close(): Promise<void>;
}

interface Running {
  hasEnded(): boolean;
  output(): string;
  kill(): Promise<void>;
}

const bucketUrl = 's3://commitlog-test';
const services = ['s3', 'master', 'volume', 'filer'];
const startMsMax = 120_000;

/** Installs and starts SeaweedFS. It also removes all `AWS_*` settings from this process. */
export async function startS3Server(): Promise<S3Server> {
  clearAwsVariables();
  const program = await installSeaweedFs();
  const ports = await freePorts(2 * services.length);
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-s3-'));
  const endpoint = `http://127.0.0.1:${ports[0]}`;
  const environment = environmentFor(endpoint);
  const readOnlyEnvironment = { ...environment, AWS_ACCESS_KEY_ID: 'test-reader-key' };
  const identities = [identityOf(environment, ['Admin']), identityOf(readOnlyEnvironment, ['Read', 'List'])];
  await writeFile(join(dir, 's3.json'), JSON.stringify({ identities }));
  let running: Running | undefined;
  let prefixes = 0;
  const server: S3Server = {
    endpoint,
    environment,
    readOnlyEnvironment,
    newUrl: () => `${bucketUrl}/test-${++prefixes}`,
    async start() {
      running ??= run([program, ...argumentsOf(dir, ports)], dir);
      await untilReady(running, environment);
    },
    async stop() {
      await running?.kill();
      running = undefined;
      // No flag moves these sockets into the server's directory.
      for (const [at, name] of services.entries()) {
        await rm(`/tmp/seaweedfs-${name}-grpc-${ports[2 * at + 1]}.sock`, { force: true });
      }
    },
    async close() {
      await server.stop();
      await rm(dir, { recursive: true, force: true });
    },
  };
  await server.start().catch(async (error: unknown) => {
    await server.close();
    throw error;
  });
  return server;
}

function identityOf(environment: S3Server['environment'], actions: readonly string[]): object {
  const { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey } = environment;
  return { name: accessKey, credentials: [{ accessKey, secretKey }], actions };
}

function argumentsOf(dir: string, ports: readonly number[]): string[] {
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
    `-filer.localSocket=${dir}/filer.sock`,
    '-s3',
    `-s3.config=${dir}/s3.json`,
    `-s3.localSocket=${dir}/s3.sock`,
    '-s3.port.iceberg=0',
    ...services.flatMap((name, at) => [`-${name}.port=${ports[2 * at]}`, `-${name}.port.grpc=${ports[2 * at + 1]}`]),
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

async function untilReady(running: Running, environment: S3Server['environment']): Promise<void> {
  const bucket = new S3Bucket({ url: bucketUrl }, { environment });
  const signal = AbortSignal.timeout(startMsMax);
  for (;;) {
    try {
      // The first write creates the bucket and its volumes.
      await bucket.put('ready', Buffer.alloc(4096), { signal });
      await bucket.get('ready', { signal });
      return;
    } catch (cause) {
      if (running.hasEnded() || signal.aborted)
        throw new Error(`SeaweedFS did not start:\n${running.output()}`, { cause });
    } finally {
      bucket.close();
    }
    await setTimeout(100);
  }
}
