import { type ApiChannel, adminV1, fromStatus, logsV1, logV1 } from '@commitlog/api';
import type { Catalog, CatalogLog, LogSettings } from '@commitlog/catalog';
import { keys } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { batches, encodeBatch, records } from '@commitlog/record';
import type { Sometimes } from '@commitlog/simulation';
import { Violation, type World } from '@commitlog/simulation/cluster';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import type { SimulatedNode } from '../node.js';
import { logsPath } from '../node-service.js';
import { type Plan, randomOf } from '../plan.js';

interface Situation {
  /** The number of replicas of each log. */
  readonly replicas: 1 | 3;
  /**
   * What the disk has left. With 1.2 MB, it is too full for the catalog but not for other logs, so
   * its node can keep leading them.
   */
  readonly freeBytes: 0 | 1_200_000;
  /** Whether the node restarts before the operator acts. */
  readonly restartsFirst: boolean;
}

const ledSmallLog = 'a node that was behind the catalog led a purged small log';
const restartedBehind = 'a full node was still behind the catalog after a restart';
export const fullNodeStates: readonly string[] = [ledSmallLog, restartedBehind];

const settings = { timeoutMs: 5000 };
const recordsPerLog = 12;
/** The logs that must keep their records are the smaller ones. */
const valueBytes = { shrunk: 1000, kept: 200 };
const keptLogs = ['deleted', 'replaced', 'source'];
const hourMs = 3_600_000;
const freedWithinMs = 90_000;
/** Enough for a full node to ask about each of its logs, and to act on the answers. */
const settledMs = 10_000;
const sizeLimit = { retention: { maxBytes: 2 * valueBytes.shrunk } };

/** Three nodes. Logs with three replicas may be small ones. */
export function drawFullNodePlan(seed: string): Plan {
  const smallBytesMax = randomOf(seed).fork('full node plan').pick([0, 50_000, 50_000]);
  return {
    ...drawHealthyPlan(seed),
    ...{ smallBytesMax, smallLogLimits: {}, segmentBytes: 4096, retentionCheckMs: 2000, archiveRoundMs: 5000 },
  };
}

/**
 * One node is too full to follow the catalog, and stays so. Each remedy of the manual must remove
 * the first record of its log from that disk, and all other logs must keep their records.
 */
export class FullNodeRun extends HealthyRun {
  readonly #situation: Situation;
  /** By the names with which they were created. */
  readonly #logs: Map<string, CatalogLog> = new Map();

  constructor(world: World<Plan>, sometimes: Sometimes, wanted: Partial<Situation> = {}) {
    super(world, sometimes);
    const { random } = world;
    this.#situation = {
      replicas: random.pick([1, 3, 3]),
      freeBytes: random.pick([0, 1_200_000]),
      restartsFirst: random.chance(0.5),
      ...wanted,
    };
  }

  /** Voters serve a purged log until they learn of it. This run checks the records itself. */
  protected override mayBeGone(): boolean {
    return true;
  }

  protected async exercise(): Promise<void> {
    await this.form([]);
    await this.#createLogs();
    await this.#fillDisk();
    await this.#leaveBehind();
    if (this.#situation.restartsFirst) await this.#restart();
    await this.#changeKeptLogs();
    await this.#applyRemedies();
    this.#require('the node stays behind the catalog', this.#isBehind());
    await this.#restart();
    if (this.#isBehind()) this.sometimes.reached(restartedBehind);
    this.#full.disk.capacityBytes = Number.POSITIVE_INFINITY;
    await this.#until('a node with space follows the catalog', () => !this.#isBehind());
    await this.#checkKeptLogs();
    const losses = [...this.#full.errors].filter((message) => message.includes('is lost'));
    this.#require('a purge is no loss', losses.length === 0);
  }

  get #full(): SimulatedNode {
    return this.fleet.nodes[2]!;
  }

  /** The catalog on a node that has space. */
  get #catalog(): Catalog {
    return this.fleet.nodes[0]!.service!.logs.catalog;
  }

  get #store(): SystemStore {
    return this.fleet.nodes[0]!.service!.system.store;
  }

  async #createLogs(): Promise<void> {
    const { replicas } = this.#situation;
    const plain = ['limited', 'trimmed', 'purged', 'renamed', ...keptLogs];
    for (const name of plain) await this.#create(name, { replicas });
    await this.#create('archived', { replicas, archive: { afterMs: hourMs } });
    await this.#create('compacted', { replicas, compaction: { minAgeMs: hourMs } });
    // Small logs have no replicas in the catalog, and a compacted log is never small.
    await this.#create('unlisted', { replicas: 3, compaction: { minAgeMs: hourMs } });
    await this.#result(this.#catalog.partitioned.open('partitioned', { count: 3, settings: { replicas } }));
    for (let at = 0; at < 3; at += 1) await this.#append(`partitioned/${at}`, 'partitioned');
    const fork = { source: this.#logs.get('source')!.id, offset: 1, asked: { offset: 1, subOffset: 0 } };
    await this.#result(this.#catalog.openStream('fork', { contentType: 'application/octet-stream', fork }));
    await this.untilHealthy();
  }

  /** Creates a log whose first leader is the node that fills up, and appends to it. */
  async #create(name: string, logSettings: Partial<LogSettings>): Promise<void> {
    const catalog = this.#catalog;
    const { id } = await this.#result(catalog.create(name, logSettings));
    const { log, replicas } = await this.#result(catalog.activate(id, this.#full.node));
    if (!replicas.some(({ node }) => node === this.#full.node)) {
      await this.#result(catalog.purge(await this.#result(catalog.delete(name))));
      return await this.#create(name, logSettings);
    }
    this.#logs.set(name, log);
    await this.#append(name, name);
  }

  /** All records have the same key, so compaction keeps only the last one. */
  async #append(log: string, text: string): Promise<void> {
    const bytes = keptLogs.includes(log) ? valueBytes.kept : valueBytes.shrunk;
    for (const value of valuesOf(text)) {
      const batch = encodeBatch([{ key: Buffer.from('key'), value: Buffer.from(value.padEnd(bytes)) }]);
      const append = async (to: ApiChannel): Promise<void> => {
        const stream = to.client(logV1.LogDefinition).append(settings);
        void stream.write(logV1.AppendRequest.fromPartial({ log, batch }));
        for await (const { result } of stream) {
          stream.end();
          if (result?.$case === 'error') throw fromStatus(result.value);
        }
      };
      await this.#onAnyNode(append);
    }
  }

  async #fillDisk(): Promise<void> {
    const { disk } = this.#full;
    disk.capacityBytes = disk.usedBytes + this.#situation.freeBytes;
    // The node keeps its leaderships, as it does when the other voters are full, too.
    if (this.#situation.freeBytes > 0) this.#full.service!.logs.replicas.yieldLeaderships = () => {};
    await this.#until('a node notices a full disk', () => this.#full.service!.system.isFullFollower);
  }

  /** A node that starts takes entries until it has measured its disk. These often do not fit. */
  async #leaveBehind(): Promise<void> {
    for (let at = 0; at < 3; at += 1) {
      const put = { kind: 'put', key: `backlog/${at}`, value: Buffer.alloc(900_000) } as const;
      await this.#result(this.#store.transact({ do: [put] }));
    }
  }

  /** These changes must remove nothing. */
  async #changeKeptLogs(): Promise<void> {
    const catalog = this.#catalog;
    await this.#result(catalog.delete('deleted'));
    await this.#result(catalog.delete('source'));
    // The remedies for a new log must not reach the deleted one with the same name.
    await this.#result(catalog.delete('replaced'));
    await this.#result(catalog.create('replaced', sizeLimit));
    const trim = logsV1.TrimLogRequest.fromPartial({ log: 'replaced', beforeOffset: BigInt(recordsPerLog) });
    const refused = this.#full.channel.client(logsV1.LogsDefinition).trimLog(trim, settings);
    // The new log is empty, so each node refuses the trim. The end of the run checks the old one.
    await this.#result(refused.catch(() => {}));
    // The catalog forgets the replicas of a removed node in this way.
    const { replicas } = (await this.#result(catalog.find('unlisted', { isCurrent: true })))!;
    const key = keys.replica(replicas.find(({ node }) => node === this.#full.node)!);
    await this.#result(this.#store.transact({ do: [{ kind: 'delete', key }] }));
    await this.world.pass(settledMs);
    this.#require('a replica that the catalog does not list stays', this.#stores('unlisted'));
  }

  async #applyRemedies(): Promise<void> {
    const catalog = this.#catalog;
    const names = ['limited', 'trimmed', 'renamed', 'archived', 'compacted', 'purged', 'partitioned'];
    for (const name of names) this.#require(`"${name}" is on the full disk`, this.#stores(name));

    await this.#result(catalog.change('limited', sizeLimit));
    await this.#trim('trimmed');
    const { id } = await this.#result(catalog.delete('renamed'));
    await this.#result(catalog.undelete(id, 'new-name'));
    await this.#trim('new-name');
    await this.#result(catalog.change('archived', { archive: { afterMs: 1000 } }));
    await this.#result(catalog.change('compacted', { compaction: { minAgeMs: 0 } }));
    const compact = logsV1.CompactLogRequest.fromPartial({ log: 'compacted' });
    await this.#onAnyNode((to) => to.client(logsV1.LogsDefinition).compactLog(compact, settings));

    // These logs are too small to be worth cleaning, but a purge erases what a carrier has removed.
    await this.world.pass(settledMs);
    const purged = this.#logs.get('purged')!;
    if (purged.carrier && this.#full.service!.logs.replicas.leaderOf(purged)) this.sometimes.reached(ledSmallLog);
    await this.#result(catalog.purge(await this.#result(catalog.delete('purged'))));
    const partitioned = (await this.#result(catalog.partitioned.find('partitioned')))!;
    await this.#result(catalog.partitioned.delete(partitioned.id));
    await this.#result(catalog.partitioned.purge(partitioned.id));

    for (const name of names) await this.#until(`a remedy frees a full disk: ${name}`, () => !this.#stores(name));
  }

  /** The calls of `commitlog log trim`. */
  async #trim(log: string): Promise<void> {
    await this.#onAnyNode(async (to) => {
      const { logId, endOffset } = await to.client(adminV1.AdminServiceDefinition).getLogInfo({ log }, settings);
      await to.client(logsV1.LogsDefinition).trimLog({ log, logId, beforeOffset: endOffset }, settings);
    });
  }

  async #checkKeptLogs(): Promise<void> {
    for (const name of keptLogs) {
      const { id } = this.#logs.get(name)!;
      const log = name === 'replaced' ? 'undeleted' : name;
      await this.#result(this.#catalog.undelete(id, log));
      const values = await this.#read(log);
      const isComplete = valuesOf(name).every((value) => values.has(value));
      this.#require(`a full node keeps what a current one keeps: ${name}`, isComplete);
    }
  }

  #read(log: string): Promise<ReadonlySet<string>> {
    const request = logV1.ReadRequest.fromPartial({ log, consistency: logV1.Consistency.LINEARIZABLE });
    return this.#onAnyNode(async (to) => {
      const values = new Set<string>();
      for await (const response of to.client(logV1.LogDefinition).read(request, settings)) {
        for (const batch of batches(Buffer.from(response.batches))) {
          for (const { value } of records(batch)) values.add(`${value}`.trimEnd());
        }
      }
      return values;
    });
  }

  /** Whether the files of the full node's replicas have the first record of a log. */
  #stores(name: string): boolean {
    const { disk } = this.#full;
    const paths = disk.paths().filter((path) => path.startsWith(`${logsPath}/`) && !path.includes('RESERVE'));
    return paths.some((path) => Buffer.from(disk.bytesOf(path)).includes(valuesOf(name)[0]!));
  }

  #isBehind(): boolean {
    const applied = ({ service }: SimulatedNode): number => service!.system.opened!.member.appliedIndex;
    return applied(this.#full) < applied(this.fleet.nodes[0]!);
  }

  /** Restarts the full node, alone or with all others. */
  async #restart(): Promise<void> {
    const { world, fleet } = this;
    const others = world.random.chance(0.5) ? fleet.nodes.filter((node) => node !== this.#full) : [];
    const isCut = world.random.chance(0.5);
    for (const node of [this.#full, ...others]) await (isCut ? node.cutPower() : node.stop());
    await fleet.start(this.#full);
    // Then it has measured its disk before it hears from a leader.
    await world.pass(2000);
    for (const node of others) await fleet.start(node);
    await world.pass(settledMs);
    // A start leaves some of the reserve free.
    await this.#fillDisk();
  }

  #onAnyNode<T>(call: (channel: ApiChannel) => Promise<T>): Promise<T> {
    return this.#result(this.fleet.onAnyNode(call));
  }

  async #result<T>(call: Promise<T>): Promise<T> {
    await this.untilAnswered(call);
    return await call;
  }

  async #until(invariant: string, holds: () => boolean): Promise<void> {
    const endMs = this.world.nowMs + freedWithinMs;
    while (!holds()) {
      this.#require(invariant, this.world.nowMs < endMs);
      await this.world.pass(500);
    }
  }

  #require(invariant: string, holds: boolean): void {
    if (holds) return;
    const { disk, service } = this.#full;
    const freeBytes = disk.capacityBytes - disk.usedBytes;
    throw new Violation(invariant, JSON.stringify({ freeBytes, alarms: service?.node.alarms }));
  }
}

function valuesOf(log: string): readonly string[] {
  return Array.from({ length: recordsPerLog }, (_, at) => `<${log} ${at}>`);
}
