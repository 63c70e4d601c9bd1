/** Short-lived clients. Each connects, appends to some logs as a new producer, and ends. */

import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { kafkajsOf, patientKafkajs, whileConnected } from '../cluster/kafka-access.js';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { connectSdk } from '../cluster/sdk.js';
import type { Accounts } from './accounts.js';
import type { KeptLog } from './kept-log.js';

export interface VisitComponents {
  readonly cluster: ProcessCluster;
  readonly accounts: Accounts;
}

export async function visitBySdk(logs: readonly KeptLog[], { cluster, accounts }: VisitComponents): Promise<void> {
  const client = await connectSdk(cluster);
  await Promise.all(
    logs.map((kept) => accounts.append(kept, 1, (records) => client.log(kept.log).appendBatch(records))),
  );
  await client.close();
}

export async function visitByKafka(logs: readonly KeptLog[], { cluster, accounts }: VisitComponents): Promise<void> {
  const kafka = await kafkajsOf(cluster, patientKafkajs);
  await whileConnected(kafka.producer({ idempotent: true }), async (producer) => {
    for (const kept of logs) {
      await accounts.append(kept, 2, (records) => producer.send({ topic: kept.log, messages: [...records] }));
    }
  });
}

/** Each log gets a client of its own. The clients use the nodes in turn. */
export async function visitByHttp(
  logs: readonly KeptLog[],
  token: string,
  { cluster, accounts }: VisitComponents,
): Promise<void> {
  const ca = await readFile(cluster.tlsFiles('writer').ca);
  for (const [at, kept] of logs.entries()) {
    const { host, httpPort } = cluster.nodes[at % cluster.nodes.length]!;
    const url = `https://${host}:${httpPort}/streams/${kept.log}`;
    const headers = {
      authorization: `Bearer ${token}`,
      'content-type': 'application/octet-stream',
      'producer-id': randomUUID(),
      'producer-epoch': 0,
      'producer-seq': 0,
    };
    await accounts.append(kept, 1, async ([record]) => {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request(url, { method: 'POST', ca, headers, agent: false }, resolve).on('error', reject).end(record!.value);
      });
      const body = await text(response);
      if (response.statusCode !== 200) throw new Error(`expected the status 200, got ${response.statusCode}: ${body}`);
    });
  }
}
