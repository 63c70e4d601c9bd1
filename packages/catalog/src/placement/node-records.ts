import type { SystemStore } from '@commitlog/cluster';
import type { Operation } from '@commitlog/kv';
import * as z from 'zod';
import { ownCopy, textOf } from '../records/catalog-records.js';
import { type Plan, transact } from '../records/transact.js';
import type { Zones } from './placement.js';

const prefix = 'nodes/';

/** Unknown fields are kept, because a later release may have written them. */
const schema = z.looseObject({ state: z.string().exactOptional(), zone: z.string().exactOptional() });

type NodeRecord = z.infer<typeof schema>;

/** What the catalog knows about the nodes. Most nodes have no record. */
export class NodeRecords {
  readonly #store: SystemStore;
  #draining: ReadonlySet<string> = new Set();
  #zones: Zones = new Map();

  constructor({ store }: { readonly store: SystemStore }) {
    this.#store = store;
  }

  /** The nodes whose logs move to other nodes, as of the last refresh. */
  get draining(): ReadonlySet<string> {
    return this.#draining;
  }

  /** The zones of the nodes that have one, as of the last refresh. */
  get zones(): Zones {
    return this.#zones;
  }

  /** Reads this node's copy of the store. @throws KvError if this node has none yet */
  async refresh(): Promise<void> {
    const { entries } = await this.#store.range({ prefix, ...ownCopy });
    const records = entries.map(({ key, value }) => [key.slice(prefix.length), decode(value)] as const);
    this.#draining = new Set(records.flatMap(([node, { state }]) => (state === 'draining' ? [node] : [])));
    this.#zones = new Map(records.flatMap(([node, { zone }]) => (zone === undefined ? [] : [[node, zone]])));
  }

  /**
   * The zones in this node's copy of the store now. A new group needs these: with those of the last
   * refresh, it could begin with its majority in one zone.
   */
  async readZones(): Promise<Zones> {
    await this.refresh();
    return this.#zones;
  }

  /** Reads the newest state of the store. */
  async isDraining(node: string, signal: AbortSignal): Promise<boolean> {
    const found = await this.#store.get(`${prefix}${node}`, { signal });
    return found !== undefined && decode(found.value).state === 'draining';
  }

  /** Begins or ends to move the logs of a node to other nodes. */
  async setDraining(node: string, isDraining: boolean, signal: AbortSignal): Promise<void> {
    await this.#change(node, signal, (record) => {
      const { state: _, ...rest } = record;
      return isDraining ? { ...rest, state: 'draining' } : rest;
    });
  }

  /** @param zone `undefined` if the node has none */
  async setZone(node: string, zone: string | undefined, signal: AbortSignal): Promise<void> {
    await this.#change(node, signal, (record) => {
      const { zone: _, ...rest } = record;
      return zone === undefined ? rest : { ...rest, zone };
    });
  }

  async #change(node: string, signal: AbortSignal, change: (record: NodeRecord) => NodeRecord): Promise<void> {
    const key = `${prefix}${node}`;
    const plan = async (): Promise<Plan<void>> => {
      const found = await this.#store.get(key, { signal });
      const before = found === undefined ? {} : decode(found.value);
      const after = change(before);
      const value = JSON.stringify(after);
      if (value === JSON.stringify(before)) return { result: undefined };
      const operation: Operation =
        value === '{}' ? { kind: 'delete', key } : { kind: 'put', key, value: Buffer.from(value) };
      const condition = { key, modRevision: found?.modRevision ?? 0 };
      return { result: undefined, transaction: { if: [condition], do: [operation] } };
    };
    await transact(this.#store, plan, { signal });
  }
}

function decode(value: Uint8Array): NodeRecord {
  return schema.parse(JSON.parse(textOf(value)));
}
