import type { RetentionPolicy } from '@commitlog/log';
import {
  type LogStorage,
  ReplicatedLog,
  type ReplicatedLogComponents,
  type ReplicatedLogSettings,
  type RetentionSettings,
} from '@commitlog/replicated-log';
import { NewFiles } from '@commitlog/runtime';
import type { ClusterArchive } from '../archive/cluster-archive.js';
import { type CarrierContent, carrierCapacity } from '../logs/carriers.js';
import type { Nodes } from '../placement/placement.js';
import { memberOf, readCurrentLog } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import type { ReplicaRegister } from '../records/replica-register.js';
import { Arrival, type ArrivalComponents } from './arrival.js';
import type { CarriedIndex } from './carried-index.js';
import { CarrierGauge } from './carrier-gauge.js';
import { type ContinuationComponents, continuedLog } from './continuation.js';
import { deleteDirectory } from './delete-directory.js';
import { Departures } from './departures.js';
import { electionReporter } from './election-reporter.js';
import { GroupChanges } from './group-changes.js';
import { LeaderReturn } from './leader-return.js';
import { type LogCompactionComponents, logCompaction } from './log-compaction.js';
import type { MoveLimits, MoveRules } from './move-rules.js';
import { hasRetention, replicaSettings } from './replica-settings.js';

/** Settings that all logs of a node share. */
export type SharedLogSettings = Omit<
  ReplicatedLogSettings,
  'id' | 'node' | 'dir' | 'storageId' | 'founders' | 'firstOffset' | 'create' | 'retention' | 'producerIds'
> & { readonly retention?: Pick<RetentionSettings, 'checkMs'> };

export interface HostedLogInit {
  readonly node: string;
  /** Storage id of the node's data directory. */
  readonly disk: string;
  /** The directory that contains one directory for each replica. */
  readonly dir: string;
  readonly settings: SharedLogSettings;
  /** Size up to which logs share a Raft group. Default: 0, so that each has its own. */
  readonly smallBytesMax?: number;
  /** Replaces the defaults, so that a simulation reaches them. */
  readonly moveLimits?: Partial<MoveLimits> | undefined;
  /** The same for the content with which a carrier is full. */
  readonly carrierCapacity?: CarrierContent | undefined;
}

/** The limits of small logs that no setting changes. */
export type SmallLogLimits = Pick<HostedLogInit, 'moveLimits' | 'carrierCapacity'>;

export interface ReplicaOpenerComponents
  extends Pick<ArrivalComponents, 'carrierOf' | 'currentEntry' | 'housekeeper'>,
    Pick<ContinuationComponents, 'store' | 'rewindCursors' | 'logger'>,
    Pick<LogCompactionComponents, 'nodeCompaction' | 'features'> {
  /** What all replicated logs of this node share. */
  readonly shared: ReplicatedLogComponents;
  readonly register: ReplicaRegister;
  readonly carried: CarriedIndex;
  readonly rules: MoveRules;
  /** Without it, no replica archives. */
  readonly archive?: ClusterArchive;
  /** The nodes of the cluster. */
  readonly nodes: () => Nodes;
  /** Whether a node has announced a full disk. Default: false. */
  readonly isFull?: (node: string) => boolean;
  readonly metrics: { problem(kind: string): void };
  /** Called when a log has a new leader. */
  readonly onLeader?: () => void;
}

export interface OpenReplica {
  /** As the catalog described it when it was opened. */
  readonly replica: CatalogReplica;
  readonly log: ReplicatedLog;
  readonly changes: GroupChanges;
  readonly leaderReturn: LeaderReturn;
  /** Only for a carrier. */
  readonly departures: Departures | undefined;
  /** Only for a carrier. */
  readonly gauge: CarrierGauge | undefined;
}

export interface ReplicaOwner {
  /** The log in this node's copy of the catalog. */
  readonly entry: () => CatalogEntry;
  /** Called before a new replica founds its group. */
  readonly onOpen: (open: OpenReplica) => void;
  readonly onRole: () => void;
  readonly onCarried: (id: string) => void;
  readonly onFailed: (replica: CatalogReplica, error: unknown) => void;
}

/** The settings of a log's replica on this node. */
export function placedSettings(
  log: CatalogLog,
  { id }: CatalogReplica,
  { node, dir, settings }: HostedLogInit,
  carried: CarriedIndex,
): ReplicatedLogSettings {
  return { ...replicaSettings(log, settings, carried), node, dir: `${dir}/${id}`, storageId: id };
}

/** Opens the replicas of one log: a new one, a copy from its carrier, or one that the disk has. */
export class ReplicaOpener {
  readonly arrival: Arrival;
  readonly #init: HostedLogInit;
  readonly #owner: ReplicaOwner;
  readonly #with: ReplicaOpenerComponents;

  constructor(init: HostedLogInit, owner: ReplicaOwner, components: ReplicaOpenerComponents) {
    this.#init = init;
    this.#owner = owner;
    this.#with = components;
    this.arrival = new Arrival({ ...components, clock: components.shared.clock, entry: owner.entry });
  }

  directoryOf({ id }: CatalogReplica): string {
    return `${this.#init.dir}/${id}`;
  }

  async open(replica: CatalogReplica, isNew: boolean): Promise<void> {
    const { shared, register, carried } = this.#with;
    const { disk, dir } = this.#init;
    const log = await this.#logOf(replica, isNew);
    const founders = log.founders?.includes(memberOf(replica)) === true ? log.founders : undefined;
    const isCopied = isNew && log.carrier !== undefined;
    if (isNew) await this.#deleteLeftovers(replica);
    // The node's data directory: its name was synced when it was opened.
    const durable = dir.slice(0, dir.lastIndexOf('/'));
    const files = isNew ? new NewFiles(shared.files, durable, { defersDirectories: true }) : undefined;
    let isFilled = false;
    const fill = async (storage: LogStorage): Promise<void> => {
      if (files === undefined) return;
      await (isCopied ? this.arrival.copy(log, replica, { storage, files }) : files.settle());
      isFilled = true;
    };
    const beforeJoining = async (): Promise<void> => {
      if (!isNew) return;
      const note = (): Promise<CatalogReplica | undefined> => register.setCreated(replica, disk);
      const noted = await (isCopied ? this.arrival.insistOn(note) : note());
      if (noted?.disk !== disk) throw new Error(`replica ${replica.id} was removed or created elsewhere meanwhile`);
    };
    const replicated = await ReplicatedLog.open(
      {
        ...placedSettings(log, replica, this.#init, carried),
        create: isNew,
        ...(isNew && !isCopied && founders && { founders: { voters: founders, learners: [] } }),
      },
      { ...this.#componentsOf(replica, log), ...(files && { files }), fill, beforeJoining },
    ).catch(async (error: unknown) => {
      // An unfinished copy may have filled the disk. If this fails, the next attempt deletes it.
      if (isCopied && !isFilled) await this.#deleteLeftovers(replica).catch(() => {});
      throw error;
    });
    this.#owner.onOpen({ replica, log: replicated, ...this.#leaderTasks(log, replicated) });
    // A log that moves is frozen meanwhile, so its other founders do not wait for the first one.
    const first = founders?.[0];
    if (isNew && first !== undefined && (!isCopied || first === memberOf(replica))) replicated.found(first);
  }

  #componentsOf(replica: CatalogReplica, log: CatalogLog): ReplicatedLogComponents {
    const { shared, archive, carried, logger, onLeader } = this.#with;
    const { entry, onRole, onCarried, onFailed } = this.#owner;
    const reportElection = electionReporter(() => entry().log, logger);
    return {
      ...shared,
      ...logCompaction(() => entry().log, this.#with),
      ...(archive && !log.isCarrier && { archive: archive.componentsOf(log, () => entry().log) }),
      // Raft calls this within a step.
      onRole: (role, term, leader, cause) => {
        reportElection(role, term, leader, cause);
        queueMicrotask(onRole);
        onLeader?.();
      },
      onCarried,
      isRestoring: () => entry().log.restore !== undefined,
      nameOf: (id) => ((id === undefined ? undefined : carried.get(id)) ?? entry().log).name,
      isRetentionCurrent: (policy, id = entry().log.id) => this.#isRetentionCurrent(policy, id),
      onFailed: (error) => onFailed(replica, error),
    };
  }

  /** What a replica does while it leads. */
  #leaderTasks({ id, isCarrier }: CatalogLog, log: ReplicatedLog): Omit<OpenReplica, 'replica' | 'log'> {
    const { register, currentEntry, carried, rules, nodes, isFull, store, logger } = this.#with;
    const { clock, random } = this.#with.shared;
    const { carrierCapacity: capacity = carrierCapacity } = this.#init;
    const { entry } = this.#owner;
    return {
      changes: new GroupChanges({
        log,
        entry,
        register,
        nodes,
        clock,
        logger,
        currentEntry: () => currentEntry(id),
        onMoveFailed: (error) => this.arrival.failed(error),
      }),
      leaderReturn: new LeaderReturn({ log, entry, isFull, clock, random, logger }),
      departures: isCarrier
        ? new Departures({ carrier: id }, { log, carried, rules, nodes, store, clock, random, logger })
        : undefined,
      gauge: isCarrier ? new CarrierGauge(capacity, { log, entry, store, clock, logger }) : undefined,
    };
  }

  /** The log with the Raft group to which a replica belongs. Moves and recoveries change that. */
  async #logOf(replica: CatalogReplica, isNew: boolean): Promise<CatalogLog> {
    const seen = await this.arrival.logOf(replica, this.#owner.entry().log);
    if (isNew) return seen;
    const { shared, carried, store, rewindCursors, logger } = this.#with;
    const settings = placedSettings(seen, replica, this.#init, carried);
    return await continuedLog({ seen, replica, settings }, { ...shared, store, rewindCursors, logger });
  }

  /** This node's copy of the catalog may have a limit that was lifted long ago. */
  async #isRetentionCurrent(policy: RetentionPolicy, id: string): Promise<boolean> {
    const { store, metrics, logger } = this.#with;
    const { log } = this.#owner.entry();
    // A carrier's own policy never changes, so it frees space also without the catalog.
    if (log.isCarrier && id === log.id) return true;
    try {
      const current = await readCurrentLog(store, id);
      return current !== undefined && hasRetention(current.log, policy);
    } catch (error) {
      metrics.problem('retention-paused');
      logger.warn({ error, log: log.name }, 'retention pauses until the catalog confirms the limit');
      throw error;
    }
  }

  /** An earlier attempt may have been interrupted before its files were synced. */
  async #deleteLeftovers(replica: CatalogReplica): Promise<void> {
    const { files } = this.#with.shared;
    const path = this.directoryOf(replica);
    const hasLeftovers = await files.list(path).then(
      () => true,
      () => false,
    );
    if (hasLeftovers) await deleteDirectory(path, files);
  }
}
