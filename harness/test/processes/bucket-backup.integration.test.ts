import { rm } from 'node:fs/promises';
import { canStartS3Server, type S3Server, startS3Server } from '@commitlog/bucket/test-server';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startBucketProxy } from '../../cluster/bucket-proxy.js';
import { runCommand } from '../../cluster/command-line.js';
import { clusterName, ProcessCluster } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';

describe.skipIf(!canStartS3Server())('the built program with SeaweedFS (needs micromamba)', () => {
  let server: S3Server;
  let cluster: ProcessCluster;
  beforeAll(async () => {
    [server, cluster] = await Promise.all([startS3Server(), ProcessCluster.launch({ nodes: 1 })]);
  }, 400_000);
  afterAll(() => Promise.all([server?.close(), cluster?.stop()]));

  async function append(value: string): Promise<void> {
    await using sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
    await sdk.log('orders').append(Buffer.from(value));
  }

  /** Kills a backup that has uploaded its records, just before it publishes them. */
  async function killedBackup(url: string): Promise<void> {
    const kill = new AbortController();
    let hasUploaded = false;
    using proxy = await startBucketProxy(server.endpoint, ({ method, url: path = '' }) => {
      hasUploaded ||= method === 'PUT' && path.includes('/data/');
      if (hasUploaded && method === 'PUT' && path.includes('/lists/')) kill.abort();
      kill.signal.throwIfAborted();
    });
    await runCommand(cluster, ['backup', url, '--s3-endpoint', proxy.endpoint], {
      environment: server.environment,
      kill: kill.signal,
    });
  }

  it('restores the last complete run after a SIGKILL, with read-only keys', async () => {
    const url = server.newUrl();
    const writing = { environment: server.environment };
    const reading = { environment: server.readOnlyEnvironment };
    await runCommand(cluster, ['log', 'create', 'orders']);
    for (const value of ['first', 'second']) {
      await append(value);
      await runCommand(cluster, ['backup', url], writing);
    }
    await append('unpublished');
    await expect(killedBackup(url)).rejects.toMatchObject({ signal: 'SIGKILL' });
    await runCommand(cluster, ['log', 'verify', url], reading);

    await cluster.signal(cluster.node('n1'), 'SIGKILL');
    const dataDir = cluster.dataDir('n1');
    await rm(dataDir, { recursive: true });
    await runCommand(cluster, ['restore', url, dataDir, '--node-id', 'n1', '--cluster-name', clusterName], reading);
    await cluster.startAll();
    expect(await runCommand(cluster, ['consume', '--log', 'orders', '--linearizable'])).toBe('first\nsecond\n');
    // The killed run has left nothing that blocks the next one.
    await runCommand(cluster, ['backup', url], writing);
  });

  it('names a wrong key, bucket or endpoint in one line without secrets', async () => {
    const mistakes = [
      { variables: { AWS_SECRET_ACCESS_KEY: 'wrong-secret-key' }, message: 'the secret key does not match' },
      { url: 's3://no-such-bucket/cluster', message: 'the bucket does not exist' },
      {
        variables: { AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${cluster.node('n1').adminPort}` },
        message: 'check the endpoint',
      },
    ];
    for (const { url = server.newUrl(), variables, message } of mistakes) {
      const environment: NodeJS.ProcessEnv = { ...server.environment, ...variables };
      const failure = await runCommand(cluster, ['backup', url], { environment }).catch((error) => error);
      expect(failure).toMatchObject({ stdout: '', stderr: expect.stringMatching(`^commitlog: .*${message}.*\n$`) });
      expect(failure.stderr).not.toContain(environment.AWS_SECRET_ACCESS_KEY);
      expect(failure.stderr).not.toContain(environment.AWS_ACCESS_KEY_ID);
    }
  });
});
