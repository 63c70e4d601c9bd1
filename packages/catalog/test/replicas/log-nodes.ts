import { featuresOf, peerProtocol } from '@commitlog/api/peer';
import type { Quarantine } from '@commitlog/cluster';
import { LastUses, type SystemStore } from '@commitlog/cluster';
import { CommitFile } from '@commitlog/cluster/test/internals.js';
import type { Page, ReadOptions } from '@commitlog/kv';
import { MemoryNetwork, RaftHost } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';
import { type Fault, SimulatedDisk } from '@commitlog/simulation';
import type { NodeState } from '../../src/placement/placement.js';
import { Placer } from '../../src/placer.js';
import type { CatalogEntry, CatalogLog } from '../../src/records/catalog-types.js';
import type { SmallLogLimits } from '../../src/replicas/replica-opener.js';
import { Replicas, type ReplicasComponents } from '../../src/replicas/replicas.js';
import { SealDelivery, type SendSeal } from '../../src/replicas/seal-delivery.js';
import { Sealer } from '../../src/replicas/sealer.js';
import { defaultEntry, TestSystem } from '../logs/test-system.js';

interface RunningNode {
  readonly host: RaftHost;
  readonly replicas: Replicas;
}

/** Nodes with simulated disks that share one catalog, in virtual time. */
export class LogNodes {
  readonly system: TestSystem;
  readonly network: MemoryNetwork;
  readonly disks: Map<string, SimulatedDisk> = new Map();
  readonly running: Map<string, RunningNode> = new Map();
  /** Messages of the nodes' logs at the levels `warn` and `error`. */
  readonly complaints: string[] = [];
  /** The problems that the nodes have counted for their metrics, as `node kind`. */
  readonly problems: string[] = [];
  /** The nodes that have woken the readers of a log, with its id. */
  readonly rung: string[] = [];
  /** The ids of the replicas that have found a conflict. `stop` fails if any are left. */
  readonly quarantined: Set<string> = new Set();
  readonly placer: Placer;
  rewindCursors = async (_ends: ReadonlyMap<string, number>): Promise<void> => {};
  isClockTrusted = true;
  /** The outcomes of all runs of compaction. */
  readonly runs: string[] = [];
  /** By node, for its next start. Default: findings only go to `quarantined`. */
  readonly quarantines: Map<string, Quarantine> = new Map();
  /** By node, for its next start. */
  readonly accepted: Map<string, NonNullable<ReplicasComponents['accepted']>> = new Map();
  readonly #violations: string[] = [];
  #settings = {};
  #limits: SmallLogLimits = {};
  #deletions = 0;
  #disks = 0;
  #starts = 0;

  private constructor(system: TestSystem) {
    this.system = system;
    this.network = new MemoryNetwork(system);
    const { store, catalog, clock, random } = system;
    const deliveryOn = (node: string): SealDelivery =>
      new SealDelivery({ groupOf: (id) => this.running.get(node)?.replicas.groupOf(id), sendSeal });
    const sendSeal: SendSeal = async (node, request) =>
      this.running.has(node) && (await deliveryOn(node).deliver(request));
    const sealer = new Sealer({
      ...{ self: 'sealer', store, clock, sendSeal, delivery: deliveryOn('sealer'), logger: this.#loggerOf('sealer') },
      ...{ nodes: () => system.nodes.keys(), isLeader: () => true },
    });
    system.completeSeal = (seal) => sealer.complete(seal);
    this.placer = new Placer(
      { everyMs: 500, keepDeletedMs: 10_000, balanceAfterMs: 5000 },
      {
        ...{ store, catalog, clock, random: random.fork('placer'), logger: this.#loggerOf('placer') },
        isClockTrusted: () => this.isClockTrusted,
        uses: new LastUses({ clock }),
        ...{ isLeader: () => true, nodes: () => system.nodes, zones: () => system.zones },
      },
    );
  }

  static async open(
    seed: string,
    names = 'abc',
    smallBytesMax = 0,
    settings = {},
    limits: SmallLogLimits = {},
  ): Promise<LogNodes> {
    const nodes = new LogNodes(await TestSystem.open(seed));
    nodes.#settings = settings;
    nodes.#limits = limits;
    nodes.system.smallBytesMax = smallBytesMax;
    nodes.system.nodes = new Map(names.split('').map((name) => [name, 'up']));
    for (const name of names) await nodes.start(name);
    nodes.placer.start();
    return nodes;
  }

  async start(name: string, store: SystemStore = this.system.store): Promise<Replicas> {
    const { clock, random } = this.system;
    this.#starts += 1;
    const disk = this.disks.get(name) ?? this.replaceDisk(name);
    const quarantine = this.quarantines.get(name);
    const commits = quarantine?.commits ?? (await CommitFile.open('/', { files: disk.files, clock }));
    const host = new RaftHost({}, { clock, commits, transport: this.network.transport(name) });
    host.start();
    const replicas = new Replicas(
      {
        ...{ node: name, disk: Buffer.from(disk.bytesOf('/id')).toString(), dir: '/data/logs' },
        settings: { segmentBytes: 8192, raft: { electionTimeoutMs: 300 }, ...this.#settings },
        smallBytesMax: this.system.smallBytesMax,
        ...this.#limits,
      },
      {
        ...{ host, files: disk.files, clock, random: random.fork(`start ${this.#starts}`) },
        ...{ store, catalog: this.system.catalogOn(store), logger: this.#loggerOf(name), onProblem: () => {} },
        nodes: () => this.system.nodes,
        metrics: { problem: (kind) => this.problems.push(`${name} ${kind}`) },
        quarantine: quarantine ?? {
          has: (id) => this.quarantined.has(id),
          add: ({ storageId }) => this.quarantined.add(storageId),
        },
        isClockTrusted: () => this.isClockTrusted,
        features: featuresOf(() => peerProtocol.max),
        nodeCompaction: {
          onRun: (outcome) => this.runs.push(outcome),
        },
        ...(this.accepted.has(name) && { accepted: this.accepted.get(name)! }),
        rewindCursors: (ends) => this.rewindCursors(ends),
        changes: { ring: (id) => this.rung.push(`${name} ${id}`) },
        defaultLog: { id: defaultEntry.log.id, log: undefined as never },
      },
    );
    await disk.files.makeDirectory('/data/logs/default');
    replicas.start();
    this.running.set(name, { host, replicas });
    this.setState(name, 'up');
    return replicas;
  }

  /**
   * Gives a stopped node another disk, by default an empty one. The storage id belongs to the disk.
   */
  replaceDisk(name: string, disk: SimulatedDisk = new SimulatedDisk()): SimulatedDisk {
    this.disks.set(name, disk);
    if (!disk.paths().includes('/id')) {
      disk.place('/id', Buffer.from(`${++this.#disks}`.padStart(32, '0')));
    }
    return disk;
  }

  /** Cuts the power, which may lose unsynced data. */
  async cutPower(name: string, fault: Fault = 'lost'): Promise<void> {
    const { host, replicas } = this.running.get(name)!;
    const disk = this.disks.get(name)!;
    this.running.delete(name);
    disk.cutPower();
    this.disks.set(name, disk.crash(fault, this.system.random));
    this.setState(name, 'down');
    await host.stop();
    await replicas.close().catch(() => {});
  }

  setState(name: string, state: NodeState): void {
    this.system.nodes = new Map(this.system.nodes).set(name, state);
  }

  /** Creates a log and appends a first record. */
  async create(name: string, settings: Parameters<TestSystem['catalog']['create']>[1] = {}): Promise<CatalogLog> {
    const { catalog } = this.system;
    const { id } = await this.system.result(catalog.create(name, settings));
    const { log } = await this.system.result(catalog.activate(id));
    await this.append(log, 'first');
    return log;
  }

  async leader(log: CatalogLog): Promise<ServedLog> {
    let found: ServedLog | undefined;
    await this.system.until('a leader', () => {
      found = this.open(log).find(({ member }) => member.isLeader);
      return found !== undefined;
    });
    return found!;
  }

  /** The open replicas of a log. */
  open(log: CatalogLog): readonly ServedLog[] {
    return [...this.running.values()].flatMap(({ replicas }) => replicas.openReplicaOf(log) ?? []);
  }

  async append(log: CatalogLog, value: string): Promise<void> {
    const leader = await this.leader(log);
    await this.system.result(leader.append(encodeBatch([{ value: Buffer.from(value) }])));
  }

  async valuesOf(log: CatalogLog): Promise<string[]> {
    const leader = await this.leader(log);
    await this.system.result(leader.confirm());
    const values: string[] = [];
    for await (const { value } of leader.records({ from: 'start' })) values.push(`${value}`);
    return values;
  }

  /** A store whose own copy does not know yet that replicas were created. */
  withoutDisks(): SystemStore {
    const { store } = this.system;
    return {
      ...store,
      range: async (options) => {
        const page = await store.range(options);
        if (options?.consistency !== 'serializable') return page;
        const entries = page.entries.map((entry) => {
          const { disk: _disk, ...record } = JSON.parse(`${Buffer.from(entry.value)}`) as { disk?: string };
          return { ...entry, value: Buffer.from(JSON.stringify(record)) };
        });
        return { ...page, entries };
      },
    };
  }

  /** A store whose own copy stays as it is now until a linearizable read. */
  async withOldCopy(): Promise<SystemStore> {
    const { store } = this.system;
    let copy = await this.system.result(store.range());
    const read = async (options: ReadOptions | undefined): Promise<Page> => {
      if (options?.consistency !== 'serializable') copy = await store.range();
      return copy;
    };
    return {
      ...store,
      get: async (key, options) => (await read(options)).entries.find((entry) => entry.key === key),
      range: async (options) => {
        const page = await read(options);
        return { ...page, entries: page.entries.filter(({ key }) => key.startsWith(options?.prefix ?? '')) };
      },
      watch: (options) => store.watch({ ...options, from: Number.MAX_SAFE_INTEGER }),
    };
  }

  /** Fails `stop` if a replica is deleted whose vote still counts. */
  watchDeletions(log: CatalogLog): void {
    for (const [name, disk] of this.disks) {
      disk.onOperation = ({ method, path }) => {
        const replica = /^\/data\/logs\/([^/]+)/.exec(path)?.[1];
        if (method !== 'remove' || replica === undefined || !path.endsWith('MANIFEST')) return;
        this.#deletions += 1;
        for (const { member } of this.open(log).filter((each) => each.member.isLeader)) {
          const { voters, outgoing } = member.status.configuration.configuration;
          if ([...voters, ...outgoing].includes(`${name}@${replica}`))
            this.#violations.push(`${name} deleted ${replica}`);
        }
      };
    }
  }

  get deletions(): number {
    return this.#deletions;
  }

  /** The names of the replicas' directories on a node's disk. */
  async replicasOn(name: string): Promise<readonly string[]> {
    return (await this.disks.get(name)!.files.list('/data/logs')).filter((each) => each !== 'default');
  }

  async entryOf(log: CatalogLog): Promise<CatalogEntry> {
    return (await this.system.result(this.system.catalog.find(log.name, { isCurrent: true })))!;
  }

  /**
   * Waits until the catalog has these replicas, as `node state`, and the group has the same voters.
   */
  async settled(log: CatalogLog, expected: readonly string[]): Promise<CatalogEntry> {
    for (let attempt = 0; attempt < 300; attempt += 1) {
      const entry = await this.entryOf(log);
      const found = entry.replicas.map(({ node, state }) => `${node} ${state}`).sort();
      const wanted = entry.replicas.map(({ node, id }) => `${node}@${id}`).sort();
      const { voters, learners } = (await this.leader(log)).member.status.configuration.configuration;
      const isSame = `${found}` === `${expected}` && `${[...voters].sort()}` === `${wanted}` && learners.length === 0;
      if (isSame) return entry;
      await this.system.pass(100);
    }
    const entry = await this.entryOf(log);
    const groups = this.open(log).map(({ member }) => JSON.stringify(member.status.configuration));
    throw new Error(`not ${expected}: ${JSON.stringify(entry)}\n${groups.join('\n')}\n${this.complaints.join('\n')}`);
  }

  async stop(): Promise<void> {
    this.placer.stop();
    for (const { host, replicas } of this.running.values()) {
      await replicas.close();
      await host.stop();
    }
    for (const id of this.quarantined) this.#violations.push(`${id} has found a conflict`);
    if (this.#violations.length > 0) throw new Error(this.#violations.join('\n'));
  }

  #loggerOf(name: string) {
    const complain = (fields: object, message: string): void => {
      const { error } = fields as { error?: unknown };
      this.complaints.push(`${name}: ${message}: ${error instanceof Error ? error.message : ''}`);
    };
    return { debug: () => {}, info: () => {}, warn: complain, error: complain };
  }
}
