import type { SystemStore } from '@commitlog/cluster';
import type { Operation } from '@commitlog/kv';
import type { Clock, Random } from '@commitlog/runtime';
import { founding } from '../placement/founding.js';
import { spareVoters } from '../placement/logs-health.js';
import { chooseFounders, isInService, type Nodes, nodesOf, type Zones } from '../placement/placement.js';
import { encodeLog, entryOf, keys, readEntry } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogLog, LogPartition } from '../records/catalog-types.js';
import { transact } from '../records/transact.js';
import { type CarrierKind, type CarrierSlot, canShare, carrierIdOf, carrierKindOf, newCarrier } from './carriers.js';
import { defaultSettings } from './log-settings.js';

export interface ActivationComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly random: Random;
  /** The nodes that can get replicas, in random order. */
  readonly nodes: () => Nodes;
  /** Default: all nodes are in the same zone. */
  readonly zones?: () => Zones | Promise<Zones>;
  /** Whether new logs begin in the Raft group of a carrier. Default: false. */
  readonly isSharing?: () => boolean;
}

/** An active log, and the operations that write it. */
export interface Activated {
  readonly entry: CatalogEntry;
  readonly operations: readonly Operation[];
}

/**
 * Chooses where a log is stored when it gets its first records: in the Raft group of a carrier, or
 * in one of its own. There are carriers for each node, so that each node leads some small logs.
 */
export class Activation {
  readonly #with: ActivationComponents;
  /** The carriers that are being read or created, by id. Many new logs ask at the same time. */
  readonly #finding = new Map<string, Promise<CatalogEntry>>();

  constructor(components: ActivationComponents) {
    this.#with = components;
  }

  /**
   * @param wanted the node that should lead at first, if it stores the log. Default: the nodes take
   * turns for the partitions of a log, and any node leads another log
   * @throws CatalogError `unavailable`; errors of the store
   */
  async plan(log: CatalogLog, wanted?: string): Promise<Activated> {
    const { random, nodes, zones, isSharing } = this.#with;
    const dealt = wanted === undefined && log.partition !== undefined ? dealtTo(log.partition, nodes()) : undefined;
    const first = wanted ?? dealt;
    const isShared = isSharing?.() === true && canShare(log);
    const carrier = isShared ? await this.#usableCarrier(carrierKindOf(log), first) : undefined;
    if (carrier === undefined) {
      return founding(log, { zones: await zones?.(), random, nodes: beginningWith(dealt, nodes()), first });
    }
    const active: CatalogLog = { ...log, state: 'active', carrier: carrier.log.id };
    return {
      entry: { log: active, carrier: carrier.log, replicas: carrier.replicas },
      operations: [{ kind: 'put', key: keys.log(log.id), value: encodeLog(active) }],
    };
  }

  /** A carrier that accepts appends, and keeps as many copies as a new group would. */
  async #usableCarrier(kind: CarrierKind, first: string | undefined): Promise<CatalogEntry | undefined> {
    const nodes = this.#with.nodes();
    const names = [...nodes.keys()].filter((node) => nodes.get(node) !== 'removed').sort();
    const up = [...nodes.keys()].filter((node) => isInService(nodes.get(node)));
    const founders = chooseFounders(defaultSettings.replicas, nodes);
    const copiesOn = (some: readonly string[]): number => some.filter((node) => nodes.get(node) !== 'full').length;
    for (const node of up.sort((one, other) => Number(other === first) - Number(one === first))) {
      const carrier = await this.#carrierWithRoom({ kind, place: names.indexOf(node), sequence: 0 }, names, nodes);
      const voters = carrier.replicas.filter(({ state, isJoining }) => state === 'wanted' && !isJoining);
      const hasCopies = voters.length >= founders.length && copiesOn(nodesOf(voters)) >= copiesOn(founders);
      if (hasCopies && spareVoters(carrier, nodes) >= 0) return carrier;
    }
    return undefined;
  }

  /** The first one from this slot on. Carriers are never removed, so emptied ones are reused. */
  async #carrierWithRoom(slot: CarrierSlot, names: readonly string[], known: Nodes): Promise<CatalogEntry> {
    const id = carrierIdOf(slot);
    const finding =
      this.#finding.get(id) ?? this.#findCarrier(slot, names, known).finally(() => this.#finding.delete(id));
    this.#finding.set(id, finding);
    const carrier = await finding;
    if (!carrier.log.isFull) return carrier;
    return await this.#carrierWithRoom({ ...slot, sequence: slot.sequence + 1 }, names, known);
  }

  /** Creates the carrier if there is none yet: on the node at this place, and the next ones. */
  async #findCarrier(slot: CarrierSlot, names: readonly string[], known: Nodes): Promise<CatalogEntry> {
    const { store, clock, random, zones } = this.#with;
    const { place } = slot;
    const id = carrierIdOf(slot);
    let isCurrent = false;
    return await transact(store, async () => {
      const found = await readEntry(store, id, { isCurrent });
      isCurrent = true;
      if (found !== undefined) return { result: entryOf(found) };
      const carrier = newCarrier(slot, { clock, random });
      const inTurn = [...names.slice(place), ...names.slice(0, place)];
      const nodes: Nodes = new Map(inTurn.map((node) => [node, known.get(node)!]));
      const { entry, operations } = founding(carrier, { random, nodes, zones: await zones?.(), first: names[place] });
      return { result: entry, transaction: { if: [{ key: keys.log(id), modRevision: 0 }], do: operations } };
    });
  }
}

/**
 * The node whose turn it is to lead a partition. The first partition's node follows from the id, so
 * that many logs with few partitions are spread, too.
 */
function dealtTo({ of: id, index }: LogPartition, nodes: Nodes): string | undefined {
  const up = [...nodes.keys()].filter((node) => nodes.get(node) === 'up').sort();
  const start = Buffer.from(id).reduce((sum, byte) => sum + byte, 0);
  return up[(start + index) % up.length];
}

/** Founders are chosen in the order of the nodes. */
function beginningWith(first: string | undefined, nodes: Nodes): Nodes {
  return new Map([...nodes].sort(([one], [other]) => Number(other === first) - Number(one === first)));
}
