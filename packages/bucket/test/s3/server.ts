/** A real S3 server on loopback, for the tests of all packages and for the harness. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { freePorts } from '@commitlog/runtime/node';
import { S3Bucket } from '../../src/s3/index.js';
import { clearAwsVariables, environmentFor } from './environment.js';
import { minio } from './minio.js';
import type { Running } from './process.js';
import { installS3Server, type S3Product } from './programs.js';
import { seaweedFs } from './seaweedfs.js';

export { canStartS3Server, installS3Server } from './programs.js';

export interface S3Server {
  readonly endpoint: string;
  /** The `AWS_*` variables with endpoint, region and keys, for `S3Bucket` or a child process. */
  readonly environment: Readonly<Record<string, string>>;
  /** The same with keys that may only list and read. MinIO does not know them. */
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

interface S3ServerOptions {
  /** Default: SeaweedFS. */
  readonly product?: S3Product;
  /** Only for SeaweedFS. */
  readonly allowsUnsigned?: boolean;
}

const bucketName = 'commitlog-test';
const bucketUrl = `s3://${bucketName}`;
const startMsMax = 120_000;

/**
 * Installs and starts a server. It also removes all `AWS_*` settings from this process.
 *
 * Share one server between tests, because SeaweedFS holds back writes for its first 15 s.
 */
export async function startS3Server(options: S3ServerOptions = {}): Promise<S3Server> {
  const server = await createS3Server(options);
  await server.start().catch(async (error: unknown) => {
    await server.close();
    throw error;
  });
  return server;
}

/** Like {@link startS3Server}, but the caller calls `start`, and can do other work before. */
export async function createS3Server({
  product = 'SeaweedFS',
  allowsUnsigned = false,
}: S3ServerOptions = {}): Promise<S3Server> {
  clearAwsVariables();
  const program = await installS3Server(product);
  const port = (await freePorts(1))[0]!;
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-s3-'));
  const endpoint = `http://127.0.0.1:${port}`;
  const environment = environmentFor(endpoint);
  const readOnlyEnvironment = { ...environment, AWS_ACCESS_KEY_ID: 'test-reader-key' };
  const settings = { program, dir, port, bucket: bucketName, environment, readOnlyEnvironment, allowsUnsigned };
  const { storage, startGateway, cleanUp } = await (product === 'MinIO' ? minio : seaweedFs)(settings);
  let gateway: Running | undefined;
  let prefixes = 0;
  const server: S3Server = {
    endpoint,
    environment,
    readOnlyEnvironment,
    newUrl: () => `${bucketUrl}/test-${++prefixes}`,
    async start() {
      gateway ??= startGateway();
      await untilReady(storage ? [storage, gateway] : [gateway], environment);
    },
    async stop() {
      await gateway?.kill();
      gateway = undefined;
    },
    async close() {
      await Promise.all([server.stop(), storage?.kill()]);
      await cleanUp?.();
      await rm(dir, { recursive: true, force: true });
    },
  };
  return server;
}

async function untilReady(processes: readonly Running[], environment: S3Server['environment']): Promise<void> {
  const bucket = new S3Bucket({ url: bucketUrl }, { environment });
  const signal = AbortSignal.timeout(startMsMax);
  for (;;) {
    try {
      // In SeaweedFS, the first write creates the bucket, and the second waits for the warm-up.
      for (const key of ['created', 'ready']) await bucket.put(key, Buffer.alloc(4096), { signal });
      await bucket.get('ready', { signal });
      return;
    } catch (cause) {
      if (signal.aborted || processes.some((each) => each.hasEnded())) {
        throw new Error(`the S3 server did not start:\n${processes.map((each) => each.output()).join('\n')}`, {
          cause,
        });
      }
    } finally {
      bucket.close();
    }
    await setTimeout(100);
  }
}
