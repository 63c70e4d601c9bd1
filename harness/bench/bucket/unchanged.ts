import type { S3Server } from '@commitlog/bucket/test-server';
import { forEachNumber } from '../../../scripts/kit/load.js';
import { startBucketProxy } from '../../cluster/bucket-proxy.js';
import { ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { value } from '../records.js';
import { type Cost, costOf } from './command-cost.js';

interface Run extends Cost {
  readonly requests: number;
}

/** Backs up logs of one record each twice, and counts the requests that reach the bucket. */
export async function measureUnchanged(
  { logs }: { readonly logs: number },
  server: S3Server,
): Promise<{ readonly logs: number; readonly first: Run; readonly second: Run }> {
  const cluster = await ProcessCluster.launch({ nodes: 1, flags: withoutElections });
  const sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
  await forEachNumber({ count: logs, inFlight: 32 }, async (at) => {
    await sdk.logs.create(`log-${at}`);
    await sdk.log(`log-${at}`).append(value);
  });
  await sdk.close();
  const url = server.newUrl();
  const backUp = async (): Promise<Run> => {
    let requests = 0;
    using proxy = await startBucketProxy(server.endpoint, () => {
      requests += 1;
    });
    const cost = await costOf(cluster, ['backup', url, '--s3-endpoint', proxy.endpoint], server.environment);
    console.error(`backup of ${logs} logs: ${requests} requests in ${cost.seconds} s`);
    return { ...cost, requests };
  };
  const result = { logs, first: await backUp(), second: await backUp() };
  await cluster.stop();
  return result;
}
