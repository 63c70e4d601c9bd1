import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { Client, credentials } from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { eventually } from '../../cluster/waiting.js';
import { buildWithGo, builtPathOf, type GoProgram } from '../../tools/cache.js';
import { value } from '../records.js';
import { measureOf } from './measure.js';
import type { Peer } from './system.js';

const program: GoProgram = { name: 'etcd', module: 'go.etcd.io/etcd/server/v3', version: '3.7.4' };
const api = loadSync(fileURLToPath(new URL('etcd.proto', import.meta.url)), { longs: String, keepCase: true });

/** The most that etcd accepts by default in one transaction. */
const transactionPutsMax = 128;
const pageRecords = 1000;
const callMsMax = 30_000;

export const etcd: Peer = {
  title: `etcd ${program.version}`,
  settings:
    'heartbeats every 500 ms, elections after 5 s; batches are transactions of 128 puts, 32 in flight; a read is linearizable, in pages of 1,000 keys',
  sync: 'synced on a quorum before the acknowledgement',
  prepare: () => buildWithGo(program),
  async start(cluster) {
    for (const node of cluster.nodes) start(cluster, node);
    const client = await connectToLeader(cluster);
    let keys = 0;
    const put = () => ({ key: keyOf(keys++), value });
    return measureOf({
      append: () => call(client, 'KV', 'Put', put()),
      batches: {
        records: transactionPutsMax,
        inFlight: 32,
        append: () =>
          call(client, 'KV', 'Txn', {
            success: Array.from({ length: transactionPutsMax }, () => ({ request_put: put() })),
          }),
      },
      async read(records) {
        for (let found = 0; found < records;) {
          const range = { key: keyOf(found), range_end: keyOf(records), limit: pageRecords };
          const { kvs } = await call<{ readonly kvs: readonly object[] }>(client, 'KV', 'Range', range);
          if (kvs.length === 0) throw new Error(`expected to read ${records} records, got ${found}`);
          found += kvs.length;
        }
      },
    });
  },
};

function keyOf(number: number): Buffer {
  const key = Buffer.alloc(8);
  key.writeUIntBE(number, 2, 6);
  return key;
}

function start(cluster: ProcessCluster, node: NodeProcess): void {
  const { ca, cert, key } = cluster.tlsFiles(node.name);
  const peerUrl = ({ host, adminPort }: NodeProcess): string => `https://${host}:${adminPort}`;
  const clientUrl = `https://${cluster.addressOf(node)}`;
  cluster.run(node, [
    builtPathOf(program),
    ...['--name', node.name, '--data-dir', cluster.dataDir(node.name), '--log-level', 'error'],
    ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
    ...['--listen-peer-urls', peerUrl(node), '--initial-advertise-peer-urls', peerUrl(node)],
    ...['--initial-cluster', cluster.nodes.map((other) => `${other.name}=${peerUrl(other)}`).join(',')],
    ...['--client-cert-auth', '--trusted-ca-file', ca, '--cert-file', cert, '--key-file', key],
    ...['--peer-client-cert-auth', '--peer-trusted-ca-file', ca, '--peer-cert-file', cert, '--peer-key-file', key],
    // Avoid elections when the machine is busy.
    ...['--heartbeat-interval', '500', '--election-timeout', '5000'],
  ]);
}

/** A follower would have to forward all writes. */
async function connectToLeader(cluster: ProcessCluster): Promise<Client> {
  const { ca, cert, key } = cluster.tlsFiles('writer');
  const [caPem, keyPem, certPem] = await Promise.all([readFile(ca), readFile(key), readFile(cert)]);
  const tls = credentials.createSsl(caPem, keyPem, certPem);
  const clients = cluster.nodes.map(
    (node) => new Client(cluster.addressOf(node), tls, { 'grpc.ssl_target_name_override': 'localhost' }),
  );
  const leader = await eventually(
    async () => {
      const states = await Promise.all(clients.map((client) => call<Status>(client, 'Maintenance', 'Status', {})));
      const leading = states.findIndex(({ leader, header }) => leader === header.member_id);
      if (leading < 0) throw new Error('etcd has no leader');
      return clients[leading]!;
    },
    { check: cluster.checkRunning },
  );
  for (const client of clients) if (client !== leader) client.close();
  return leader;
}

interface Status {
  /** Both as text, because they need 64 bits. 0 for no leader. */
  readonly leader: string;
  readonly header: { readonly member_id: string };
}

function call<Response>(client: Client, service: string, method: string, request: object): Promise<Response> {
  const { path, requestSerialize, responseDeserialize } = (api[`etcdserverpb.${service}`] as ServiceDefinition)[
    method
  ]!;
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize as (bytes: Buffer) => Response,
      request,
      { deadline: Date.now() + callMsMax },
      (error, response) => (error === null ? resolve(response!) : reject(error)),
    );
  });
}
