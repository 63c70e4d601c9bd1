import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { withoutElections } from '../../cluster/process-cluster.js';
import { connectSdk } from '../../cluster/sdk.js';
import { value } from '../records.js';
import { measureOf, type PeerClient } from './measure.js';
import type { Peer } from './system.js';

const batchRecords = 1000;

export const commitlog: Peer = {
  title: 'Commitlog',
  settings: 'defaults, in the cluster that `pnpm bench cluster` uses; `appendBatch` of 1,000 records for batches',
  sync: 'synced on a quorum before the acknowledgement',
  nodes: { flags: withoutElections },
  prepare: async () => undefined,
  async start(cluster) {
    await cluster.startAll();
    return measureOf(await connectCommitlog(cluster));
  },
};

/** The SDK, connected to a running cluster. */
async function connectCommitlog(cluster: ProcessCluster): Promise<PeerClient> {
  const client = await connectSdk(cluster);
  const log = client.log('default');
  const producer = log.producer();
  return {
    append: () => log.append(value),
    batches: {
      records: batchRecords,
      inFlight: 16,
      append: () => producer.appendBatch(Array.from({ length: batchRecords }, () => ({ value }))),
    },
    async read(limit) {
      let found = 0;
      for await (const _ of log.read({ from: 'start', limit })) found += 1;
      if (found !== limit) throw new Error(`expected to read ${limit} records, got ${found}`);
    },
    clear: async () => client.logs.trim('default', { before: (await log.append(value)).offset }),
  };
}
