import { deepStrictEqual } from 'node:assert';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import https from 'node:https';
import { dirname, join } from 'node:path';
import { logV1 } from '@commitlog/api';
import type { Commitlog } from '@commitlog/client';
import { batches, encodeBatch, records } from '@commitlog/record';
import { hasErrorCode } from '@commitlog/runtime';
import type { NodeProcess, ProcessCluster } from '../cluster/process-cluster.js';
import { eventually, until } from '../cluster/waiting.js';
import type { Clients, StoredData, Writer } from './stored-data.js';
import { append } from './written-data.js';

const tenants = Array.from({ length: 8 }, (_, at) => `aged/tenant-${at}`);
/** Their records separate those of the tenants. Each stays below the 8 MiB of a small log. */
const spacers = Array.from({ length: 3 }, (_, at) => `aged/spacer-${at}`);
/** The span of a part: after this many bytes of other logs, a batch begins a new one. */
const spacerBytes = 2 ** 20;
const batchBytesMax = 2 * spacerBytes;
/** Number of parts that each tenant gets. */
const turns = 16;
/** Erasing a log makes the carrier copy the others. Each release erases one. */
const erased = { byOld: 'aged/erased-by-old', byNew: 'aged/erased-by-new' } as const;
/** Calls are retried, because the carrier changes its leader after each restart. */
const patience = { timeoutMs: 30_000 } as const;

interface Written {
  readonly offset: number;
  readonly value: Buffer;
  /** The only batch of its producer. Absent for the first record, which comes over HTTP. */
  readonly batch?: Buffer;
}

type Logs = ReadonlyMap<string, readonly Written[]>;

/** Small logs in one carrier with scattered parts, trims, copies and hundreds of dead producers. */
export class AgedCarrier implements StoredData {
  readonly #cluster: ProcessCluster;
  /** Leads the carrier at first, and gets all appends. */
  readonly #node: NodeProcess;
  readonly #logs: Map<string, readonly Written[]> = new Map();
  #backedUp: Logs = new Map();

  private constructor(cluster: ProcessCluster, node: NodeProcess) {
    this.#cluster = cluster;
    this.#node = node;
  }

  static async write({ cluster, client }: Writer): Promise<AgedCarrier> {
    const leader = await cluster.leader(3);
    // A rolling upgrade begins with this node, so it makes its copies next to old nodes.
    const carrier = new AgedCarrier(cluster, cluster.nodes.find((node) => node !== leader)!);
    await carrier.#age(client);
    return carrier;
  }

  async work({ successor }: Clients): Promise<void> {
    await this.#repeatBatches();
    await this.#appendToTenants();
    await this.#trimTenants(successor);
    if (this.#logs.has(erased.byNew)) await this.#erase(successor, erased.byNew);
    await requireExact(this.#cluster, this.#logs);
  }

  async finish(clients: Clients): Promise<void> {
    await this.work(clients);
    for (const log of this.#logs.keys()) await clients.successor.logs.delete(log);
  }

  async requireRestored(_client: Commitlog, restored: ProcessCluster): Promise<void> {
    await requireExact(restored, this.#backedUp);
  }

  async #age(client: Commitlog): Promise<void> {
    for (const log of [...tenants, ...spacers, ...Object.values(erased)]) await this.#create(client, log);
    for (let turn = 0; turn < tenants.length; turn += 1) await this.#appendToTenants();
    await this.#append(erased.byOld);
    await this.#erase(client, erased.byOld);
    for (let turn = 0; turn < turns; turn += 1) {
      await Promise.all([this.#appendToTenants(), this.#append(spacers[turn % spacers.length]!, spacerBytes)]);
      if (turn === turns / 2) await this.#append(erased.byNew);
    }
    await this.#trimTenants(client);
    deepStrictEqual((await this.#directoriesWith('aged/')).size, 1, 'expected all logs in one carrier');
    this.#backedUp = new Map(this.#logs);
  }

  /** A first append over HTTP puts a log into that node's carrier. gRPC would choose any. */
  async #create(client: Commitlog, log: string): Promise<void> {
    await client.logs.create(log, {});
    const { token } = await client.logs.createToken({ logs: [log], allow: ['produce'] });
    const value = Buffer.from('first');
    const request = https.request(`https://${this.#node.host}:${this.#node.httpPort}/streams/${log}`, {
      method: 'POST',
      ca: await readFile(this.#cluster.tlsFiles('writer').ca),
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/octet-stream' },
    });
    const [response] = await once(request.end(value), 'response');
    deepStrictEqual(response.resume().statusCode, 204);
    this.#logs.set(log, [{ offset: 0, value }]);
  }

  async #appendToTenants(): Promise<void> {
    await Promise.all(tenants.map((log) => this.#append(log)));
  }

  async #append(log: string, bytes = 100): Promise<void> {
    const before = this.#logs.get(log)!;
    const offset = before.at(-1)!.offset + 1;
    const value = Buffer.alloc(bytes, `${markOf(log)} at ${offset}, `);
    const client = this.#cluster.client(this.#node, logV1.LogDefinition);
    const { producerId, epoch } = await eventually(() => client.openProducer({ log, name: '' }), patience);
    const batch = encodeBatch([{ value }], {
      producerId: Number(producerId),
      producerEpoch: epoch,
      baseSequence: 0,
      batchBytesMax,
    });
    deepStrictEqual(await this.#send(log, batch), offset);
    this.#logs.set(log, [...before, { offset, value, batch }]);
  }

  /** The logs must still know the dead producers, and answer with the first offsets. */
  async #repeatBatches(): Promise<void> {
    await Promise.all(
      tenants.map(async (log) => {
        for (const { batch, offset } of this.#logs.get(log)!) {
          if (batch !== undefined) deepStrictEqual(await this.#send(log, batch), offset);
        }
      }),
    );
  }

  /** @returns the offset of the batch */
  async #send(log: string, batch: Buffer): Promise<number> {
    return Number((await eventually(() => append(this.#cluster, this.#node, batch, log), patience)).baseOffset);
  }

  /** Each loses another number of records, so that some start within the copies and some after. */
  async #trimTenants(client: Commitlog): Promise<void> {
    for (const [count, log] of tenants.entries()) {
      const before = this.#logs.get(log)!;
      const kept = before.slice(Math.min(count, before.length - 1));
      await client.logs.trim(log, { before: kept[0]!.offset });
      this.#logs.set(log, kept);
    }
  }

  async #erase(client: Commitlog, log: string): Promise<void> {
    const isStored = async (): Promise<boolean> => (await this.#directoriesWith(log)).size > 0;
    await until(`${log} is on the disk`, isStored);
    await client.logs.delete(log);
    await client.logs.purge(log);
    this.#logs.delete(log);
    await until(`${log} has left the disk`, async () => !(await isStored()), { pauseMs: 500 });
  }

  /** The directories in which the carrier's node has records of the logs with a prefix. */
  async #directoriesWith(prefix: string): Promise<ReadonlySet<string>> {
    const dir = this.#cluster.dataDir(this.#node.name);
    const found = new Set<string>();
    for (const path of await readdir(dir, { recursive: true })) {
      if (!path.endsWith('.log')) continue;
      const segment = await readFile(join(dir, path)).catch((error: unknown) => {
        if (!hasErrorCode(error, 'ENOENT')) throw error;
      });
      // The node has removed the segment meanwhile, and its records may be in a new one.
      if (segment === undefined) return await this.#directoriesWith(prefix);
      if (segment.includes(markOf(prefix))) found.add(dirname(path));
    }
    return found;
  }
}

/** Occurs only in records. The name alone is also in the catalog. */
function markOf(log: string): string {
  return `record of ${log}`;
}

/** Reads each log from each node. */
async function requireExact(cluster: ProcessCluster, logs: Logs): Promise<void> {
  for (const node of cluster.nodes) {
    await Promise.all(
      Array.from(logs, async ([log, expected]) => {
        deepStrictEqual(
          { node: node.name, log, records: (await read(cluster, node, log)).map(summaryOf) },
          { node: node.name, log, records: expected.map(summaryOf) },
        );
      }),
    );
  }
}

function summaryOf({ offset, value }: Written): string {
  return `${offset} ${createHash('sha1').update(value).digest('hex')}`;
}

async function read(cluster: ProcessCluster, node: NodeProcess, log: string): Promise<readonly Written[]> {
  const request = logV1.ReadRequest.fromPartial({
    log,
    from: { $case: 'start', value: true },
    consistency: logV1.Consistency.LINEARIZABLE,
  });
  const bytes = await eventually(async () => {
    const chunks: Uint8Array[] = [];
    for await (const response of cluster.client(node, logV1.LogDefinition).read(request)) chunks.push(response.batches);
    return Buffer.concat(chunks);
  }, patience);
  return [...batches(bytes, { batchBytesMax })].flatMap((batch) =>
    Array.from(records(batch), ({ offset, value }) => ({ offset, value: Buffer.from(value) })),
  );
}
