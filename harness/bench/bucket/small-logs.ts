/** The first backup of many small logs into a bucket, and the next one, which finds nothing new. */
import type { S3Server } from '@commitlog/bucket/test-server';
import { medianBy } from '../../../scripts/kit/statistics.js';
import { startBucketProxy } from '../../cluster/bucket-proxy.js';
import { ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { type Cost, costOf } from './command-cost.js';
import { createLogs } from './numbered-logs.js';

interface Settings {
  readonly logs: number;
  readonly rounds: number;
}

type Runs<T> = Readonly<Record<'first' | 'unchanged', T>>;

/** Each log has one record. */
export async function measureSmallLogs({ logs, rounds }: Settings, server: S3Server): Promise<object> {
  const cluster = await ProcessCluster.launch({ nodes: 1, flags: withoutElections });
  const sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
  await createLogs(sdk, 0, logs);
  await sdk.close();
  const turns: Runs<Cost>[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const args = ['backup', server.newUrl()];
    turns.push(await twice(() => costOf(cluster, args, server.environment)));
    console.error(`${args[1]} with ${logs} logs: ${JSON.stringify(turns.at(-1))}`);
  }
  const bucket = {
    first: summaryOf(turns.map((turn) => turn.first)),
    unchanged: summaryOf(turns.map((turn) => turn.unchanged)),
    requests: await countRequests(cluster, server),
  };
  await cluster.stop();
  return { logs, rounds, bucket };
}

/** In runs of their own, because the proxy takes time. */
function countRequests(cluster: ProcessCluster, server: S3Server): Promise<Runs<number>> {
  const url = server.newUrl();
  return twice(async () => {
    let requests = 0;
    using proxy = await startBucketProxy(server.endpoint, () => {
      requests += 1;
    });
    await costOf(cluster, ['backup', url, '--s3-endpoint', proxy.endpoint], server.environment);
    return requests;
  });
}

async function twice<T>(backUp: () => Promise<T>): Promise<Runs<T>> {
  return { first: await backUp(), unchanged: await backUp() };
}

/** The median round, and the times of the fastest and the slowest. */
function summaryOf(rounds: readonly Cost[]): object {
  const times = rounds.map(({ seconds }) => seconds);
  return { ...medianBy(rounds, ({ seconds }) => seconds), range: [Math.min(...times), Math.max(...times)] };
}
