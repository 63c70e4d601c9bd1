import type { SystemStore } from '@commitlog/cluster';
import { decisionEveryMs, type Quarantine } from '@commitlog/cluster/internal';
import { LogError, type RetentionPolicy } from '@commitlog/log';
import { ConflictError, type Problem, RaftError, type RaftHost } from '@commitlog/raft';
import {
  type AppendTurns,
  type LogMoves,
  ReplicatedLog,
  type ReplicatedLogSettings,
  type Reserve,
  type RetentionSettings,
  type ScrubPace,
  type ScrubProblem,
} from '@commitlog/replicated-log';
import {
  type Clock,
  type Files,
  type Logger,
  NewFiles,
  type Random,
  type TaskLimit,
  type Timer,
} from '@commitlog/runtime';
import type { Nodes } from '../placement/placement.js';
import { memberOf } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import type { ReplicaRegister } from '../records/replica-register.js';
import { Arrival, type ArrivalComponents, outdatedCopy } from './arrival.js';
import type { CarriedIndex } from './carried-index.js';
import { type ContinuationComponents, continuedLog } from './continuation.js';
import { deleteDirectory } from './delete-directory.js';
import { Departures } from './departures.js';
import { electionReporter } from './election-reporter.js';
import { GroupChanges } from './group-changes.js';
import { LeaderReturn } from './leader-return.js';
import { type LogCompactionComponents, logCompaction } from './log-compaction.js';
import { ReplicaFailures } from './replica-failures.js';
import { hasRetention, replicaSettings, retentionOf } from './replica-settings.js';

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
}

export interface HostedLogComponents
  extends Pick<ArrivalComponents, 'carrierOf' | 'currentEntry'>,
    Pick<ContinuationComponents, 'rewindCursors'>,
    Pick<LogCompactionComponents, 'nodeCompaction'> {
  readonly host: RaftHost;
  readonly files: Files;
  /** Space for a full disk, which all replicas of this node share. */
  readonly reserve: Reserve;
  readonly turns: AppendTurns;
  readonly scrubPace?: ScrubPace;
  readonly clock: Clock;
  /** Whether this node may delete records and logs for their age. Default: true. */
  readonly isClockTrusted?: () => boolean;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: { problem(kind: string): void };
  readonly onProblem: (problem: Problem | ScrubProblem) => void;
  /** Called when a log has a new leader. */
  readonly onLeader?: () => void;
  /** The nodes of the cluster. */
  readonly nodes: () => Nodes;
  readonly store: SystemStore;
  readonly register: ReplicaRegister;
  /** Without `release`, replicas that have left are deleted at once. */
  readonly quarantine: Pick<Quarantine, 'has' | 'add'> & Partial<Pick<Quarantine, 'release'>>;
  readonly carried: CarriedIndex;
  readonly moves: LogMoves;
  /** Limits how many logs open at the same time. */
  readonly limit: TaskLimit;
  /** The same for logs whose replica on this node is new. */
  readonly newLimit: TaskLimit;
}

interface OpenReplica {
  /** As the catalog described it when it was opened. */
  readonly replica: CatalogReplica;
  readonly log: ReplicatedLog;
  readonly changes: GroupChanges;
  readonly leaderReturn: LeaderReturn;
  /** Only for a carrier. */
  readonly departures: Departures | undefined;
}

/**
 * One log on this node: opens its replica, and deletes replicas that have left. A replica is
 * created once, and the catalog notes this before the replica takes part in its group. If its data
 * is missing later, its votes and acknowledgements are lost too. So it never starts again, and is
 * replaced under a new id.
 */
export class HostedLog {
  readonly #init: HostedLogInit;
  readonly #with: HostedLogComponents;
  readonly #arrival: Arrival;
  readonly #failures: ReplicaFailures;
  #entry: CatalogEntry;
  #open: OpenReplica | undefined;
  #hasNews = false;
  #settling: Promise<void> | undefined;
  #retry: Timer | undefined;
  #isClosed = false;

  constructor(entry: CatalogEntry, init: HostedLogInit, components: HostedLogComponents) {
    this.#entry = entry;
    this.#init = init;
    this.#with = components;
    this.#arrival = new Arrival(init, components);
    this.#failures = new ReplicaFailures(components.clock);
  }

  /** The replica on this node, while it is open. */
  get log(): ReplicatedLog | undefined {
    const { id, state } = this.#open?.log.member ?? {};
    // An attempt to move the log that was given up has another group.
    return state === 'running' && id === this.#entry.log.group ? this.#open?.log : undefined;
  }

  /** The log as the catalog describes it. */
  get described(): CatalogLog {
    return this.#entry.log;
  }

  /** Whether this node has nothing to do with the log any more. */
  get isGone(): boolean {
    return this.#open === undefined && this.#own.length === 0;
  }

  /** Whether the log needs a replica on this node, which repeatedly fails to open or to run. */
  get isUnavailable(): boolean {
    const { state, carrier } = this.#entry.log;
    const isNeeded = state === 'active' && carrier === undefined && this.#own.some((own) => own.state === 'wanted');
    return isNeeded && this.#failures.areRepeated;
  }

  get #own(): readonly CatalogReplica[] {
    return this.#entry.replicas.filter(({ node }) => node === this.#init.node);
  }

  /**
   * Makes this node's replicas as the catalog describes them. What fails is repeated later.
   *
   * @throws the error of the present attempt
   */
  settle(entry: CatalogEntry = this.#entry): Promise<void> {
    this.#arrival.changed(this.#entry.log, entry.log);
    this.#entry = entry;
    this.#hasNews = true;
    this.#settling ??= this.#settle();
    return this.#settling;
  }

  /**
   * Call this before a request causes another attempt to open the replica.
   *
   * @throws the error of the last attempt if it is too early for the next one
   */
  requireRetryDue(): void {
    this.#failures.requireRetryDue();
  }

  /** Call this on a carrier when one of its logs has changed in the catalog. */
  checkCarried(id: string): void {
    this.#open?.departures?.check(id);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#arrival.stop();
    this.#retry?.cancel();
    await this.#settling?.catch(() => {});
    await this.#close();
  }

  /** Whether this node is about to create its replica. */
  get #isNew(): boolean {
    return this.#open === undefined && this.#own.some(({ state, disk }) => state === 'wanted' && disk === undefined);
  }

  async #settle(): Promise<void> {
    this.#retry?.cancel();
    try {
      while (this.#hasNews && !this.#isClosed) {
        this.#hasNews = false;
        const { limit, newLimit } = this.#with;
        await (this.#isNew ? newLimit : limit)
          .run(() => this.#pass())
          .catch((error: unknown) => {
            if (error !== outdatedCopy) throw error;
          });
      }
      this.#failures.attemptSucceeded();
    } catch (error) {
      this.#with.metrics.problem('replica-unavailable');
      this.#with.logger.warn({ error, log: this.#entry.log.name }, 'a replica is not available: trying again');
      this.#tryAgain(this.#failures.attemptFailed(error));
      throw error;
    } finally {
      // In the same turn as the last check for news, so that none is missed.
      this.#settling = undefined;
    }
  }

  #tryAgain(delayMs: number): void {
    if (this.#isClosed) return;
    this.#retry?.cancel();
    this.#retry = this.#with.clock.after(delayMs, () => void this.settle().catch(() => {}));
  }

  async #pass(): Promise<void> {
    if (this.#isClosed) return;
    if (this.#open?.log.member.state === 'failed') await this.#close();
    if (this.#own.some(({ id }) => this.#with.quarantine.has(id))) return this.#tryAgain(decisionEveryMs);
    const { recovery, group } = this.#entry.log;
    // A recovery ends the old group. Only its survivor is opened again.
    if (recovery !== undefined && this.#open !== undefined && this.#open.log.member.id !== group) await this.#close();
    if (this.#open !== undefined && (await this.#isForgotten(this.#open.replica))) await this.#close();
    for (const replica of this.#own) if (replica.state === 'left') await this.#delete(replica);
    // A replica with data first: of several replicas of a group, a node can open only one.
    const inOrder = [...this.#own].sort((one, other) => Number(!one.disk) - Number(!other.disk));
    for (const replica of inOrder) if (this.#open === undefined) await this.#openReplica(replica);
    this.#open?.log.changeRetention(retentionOf(this.#entry.log));
    this.#checkGroup();
  }

  /** The catalog forgets the replicas of a removed node, which may return with its old disk. */
  async #isForgotten(replica: CatalogReplica): Promise<boolean> {
    if (this.#own.some(({ id }) => id === replica.id)) return false;
    // The entry may be older than the replica.
    return (await this.#with.register.current(replica)) === undefined;
  }

  async #openReplica(seen: CatalogReplica): Promise<void> {
    const { register, logger, metrics } = this.#with;
    const { disk } = this.#init;
    // This node's copy of the catalog may be older than the creation of the replica.
    const replica = seen.disk === undefined ? await register.current(seen) : seen;
    if (replica === undefined || replica.state === 'left' || this.#isClosed) return;
    const isNew = replica.disk === undefined;
    let cause: unknown;
    if (isNew || replica.disk === disk) {
      try {
        await this.#start(replica, isNew);
        if (replica.state === 'lost') await register.setFound(replica);
        return;
      } catch (error) {
        if (isNew || !isLoss(error)) throw error;
        cause = error;
      }
    }
    if (replica.state === 'lost') return;
    metrics.problem('replica-lost');
    logger.error({ error: cause, log: this.#entry.log.name }, 'the data of a replica is lost: it is replaced');
    await register.setLost(replica, { isDeleted: isMissing(cause) });
  }

  async #start(replica: CatalogReplica, isNew: boolean): Promise<void> {
    const { register, currentEntry, clock, random, logger, metrics } = this.#with;
    const { node, disk, dir, settings, smallBytesMax = 0 } = this.#init;
    const log = await this.#logOf(replica, isNew);
    const founders = log.founders?.includes(memberOf(replica)) === true ? log.founders : undefined;
    const isCopied = isNew && log.carrier !== undefined;
    if (isNew) await this.#deleteLeftovers(replica);
    // The node's data directory: its name was synced when it was opened.
    const durable = dir.slice(0, dir.lastIndexOf('/'));
    const newFiles = isNew ? new NewFiles(this.#with.files, durable, { defersDirectories: true }) : undefined;
    const files = isCopied
      ? await this.#arrival.copy(log, { ...settings, dir: this.#directoryOf(replica), storageId: replica.id }, newFiles)
      : newFiles;
    const reportElection = electionReporter(() => this.#entry.log, logger);
    const replicated = await ReplicatedLog.open(
      {
        ...replicaSettings(log, settings, this.#with.carried),
        ...{ node, dir: this.#directoryOf(replica), storageId: replica.id, create: files !== undefined },
        ...(isNew && !isCopied && founders && { founders: { voters: founders, learners: [] } }),
      },
      {
        ...this.#with,
        ...(files && { files }),
        ...logCompaction(() => this.#entry.log, this.#with),
        beforeJoining: async () => {
          if (!isNew) return;
          await files?.settle();
          const noted = await register.setCreated(replica, disk);
          if (noted?.disk !== disk) throw new Error(`replica ${replica.id} was removed or created elsewhere meanwhile`);
        },
        // Raft calls this within a step.
        onRole: (role, term, leader, cause) => {
          reportElection(role, term, leader, cause);
          queueMicrotask(() => {
            this.#checkGroup();
            this.#open?.departures?.checkAll();
          });
          this.#with.onLeader?.();
        },
        onCarried: (id) => this.checkCarried(id),
        isRetentionCurrent: (policy, id = log.id) => this.#isRetentionCurrent(policy, id),
        onFailed: (error) => {
          if (error instanceof ConflictError)
            return this.#quarantine(replica, `conflicts with its leader (${error.message})`, error);
          metrics.problem('replica-failed');
          logger.error({ error, log: log.name }, 'a replica has failed: it is opened again');
          this.#tryAgain(this.#failures.stopped(error));
        },
      },
    );
    const changes = new GroupChanges({
      ...{ log: replicated, register, clock, logger },
      entry: () => this.#entry,
      currentEntry: () => currentEntry(log.id),
    });
    const leaderReturn = new LeaderReturn({ log: replicated, entry: () => this.#entry, clock, random, logger });
    const departures = log.isCarrier
      ? new Departures({ carrier: log.id, smallBytesMax }, { ...this.#with, log: replicated })
      : undefined;
    this.#open = { replica, log: replicated, changes, leaderReturn, departures };
    if (replicated.member.state !== 'failed') this.#failures.opened();
    departures?.checkAll();
    // A log that moves is frozen meanwhile, so its other founders do not wait for the first one.
    const first = founders?.[0];
    if (isNew && first !== undefined && (!isCopied || first === memberOf(replica))) replicated.found(first);
  }

  /** The log with the Raft group to which a replica belongs. Moves and recoveries change that. */
  async #logOf(replica: CatalogReplica, isNew: boolean): Promise<CatalogLog> {
    const seen = await this.#arrival.logOf(replica, this.#entry.log);
    if (isNew) return seen;
    const { node, settings: shared } = this.#init;
    const place = { node, dir: this.#directoryOf(replica), storageId: replica.id };
    const settings = { ...replicaSettings(seen, shared, this.#with.carried), ...place };
    return await continuedLog({ seen, replica, settings }, this.#with);
  }

  /** This node's copy of the catalog may have a limit that was lifted long ago. */
  async #isRetentionCurrent(policy: RetentionPolicy, id: string): Promise<boolean> {
    const { currentEntry, metrics, logger } = this.#with;
    const { log } = this.#entry;
    // A carrier's own policy never changes, so it frees space also without the catalog.
    if (log.isCarrier && id === log.id) return true;
    try {
      const current = await currentEntry(id);
      return current !== undefined && hasRetention(current.log, policy);
    } catch (error) {
      metrics.problem('retention-paused');
      logger.warn({ error, log: log.name }, 'retention pauses until the catalog confirms the limit');
      throw error;
    }
  }

  #quarantine({ id }: CatalogReplica, finding: string, { isDoubt }: { readonly isDoubt: boolean }): void {
    const { log } = this.#entry;
    const what = log.isCarrier ? 'a group of small logs' : `"${log.name}"`;
    this.#with.quarantine.add(
      { scope: 'log', storageId: id, log: log.id },
      `the replica of ${what} ${finding}`,
      isDoubt,
    );
    this.#tryAgain(0);
  }

  /** An earlier attempt may have been interrupted before its files were synced. */
  async #deleteLeftovers(replica: CatalogReplica): Promise<void> {
    const { files } = this.#with;
    const path = this.#directoryOf(replica);
    const hasLeftovers = await files.list(path).then(
      () => true,
      () => false,
    );
    if (hasLeftovers) await deleteDirectory(path, files);
  }

  async #delete(replica: CatalogReplica): Promise<void> {
    const { files, register, logger } = this.#with;
    if (this.#open?.replica.id === replica.id) await this.#close();
    if (this.#with.quarantine.has(replica.id)) return;
    if (!(await this.#mayDelete(replica))) {
      return this.#quarantine(
        replica,
        'was replaced after an older copy has run, and may have records that the cluster lacks',
        { isDoubt: true },
      );
    }
    await deleteDirectory(this.#directoryOf(replica), files);
    await register.forget(replica);
    logger.info({ log: this.#entry.log.name }, 'deleted a replica that has left its group');
    const replicas = this.#entry.replicas.filter(({ id }) => id !== replica.id);
    this.#entry = { log: this.#entry.log, replicas };
  }

  async #mayDelete({ id }: CatalogReplica): Promise<boolean> {
    const { quarantine, files } = this.#with;
    const { log } = this.#entry;
    if (log.state === 'purged' || (await quarantine.release?.(id, log)) !== false) return true;
    // An operator may have discarded it.
    return !(await files.list(this.#init.dir)).includes(id);
  }

  async #close(): Promise<void> {
    const open = this.#open;
    this.#open = undefined;
    this.#failures.closed();
    open?.changes.stop();
    open?.leaderReturn.stop();
    open?.departures?.stop();
    await open?.log.close();
  }

  /** Call this when the catalog's entry or the group's leader has changed. */
  #checkGroup(): void {
    this.#open?.changes.check();
    this.#open?.leaderReturn.check();
  }

  #directoryOf({ id }: CatalogReplica): string {
    return `${this.#init.dir}/${id}`;
  }
}

/** Whether an existing replica cannot be opened because its data is missing or damaged. */
function isLoss(error: unknown): boolean {
  if (error instanceof LogError) return isMissing(error) || error.code === 'corrupt';
  return error instanceof RaftError && error.code === 'ERR_RAFT_STORAGE';
}

function isMissing(error: unknown): boolean {
  return error instanceof LogError && error.code === 'wrong-directory';
}
