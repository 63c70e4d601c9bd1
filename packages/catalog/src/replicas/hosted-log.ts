import { decisionEveryMs, type Quarantine } from '@commitlog/cluster';
import { LogError } from '@commitlog/log';
import { ConflictError, RaftError } from '@commitlog/raft';
import type { ReplicatedLog } from '@commitlog/replicated-log';
import type { Clock, Files, Logger, TaskLimit, Timer } from '@commitlog/runtime';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import type { ReplicaRegister } from '../records/replica-register.js';
import { outdatedCopy, retryMs } from './arrival.js';
import { deleteDirectory } from './delete-directory.js';
import { ReplicaFailures } from './replica-failures.js';
import type { HostedLogInit, OpenReplica, ReplicaOpener, ReplicaOwner } from './replica-opener.js';
import { retentionOf } from './replica-settings.js';

/** Without `release`, replicas that have left are deleted at once. */
export type ReplicaQuarantine = Pick<Quarantine, 'has' | 'add'> & Partial<Pick<Quarantine, 'release'>>;

export interface HostedLogComponents {
  readonly newOpener: (owner: ReplicaOwner) => ReplicaOpener;
  readonly register: ReplicaRegister;
  readonly quarantine: ReplicaQuarantine;
  readonly files: Files;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: { problem(kind: string): void };
  /** Limits how many logs open at the same time. */
  readonly limit: TaskLimit;
  /** The same for logs whose replica on this node is new. */
  readonly newLimit: TaskLimit;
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
  readonly #opener: ReplicaOpener;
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
    this.#opener = components.newOpener({
      entry: () => this.#entry,
      onOpen: (open) => this.#started(open),
      onRole: () => {
        this.#checkGroup();
        this.#open?.departures?.checkAll();
      },
      onCarried: (id) => this.checkCarried(id),
      onFailed: (replica, error) => this.#failed(replica, error),
    });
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

  /** The log with its replicas, as this node has last seen them. */
  get entry(): CatalogEntry {
    return this.#entry;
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
    this.#opener.arrival.changed(this.#entry.log, entry.log);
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
    this.#open?.gauge?.check();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#opener.arrival.stop();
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
        await this.#passInTurn().catch((error: unknown) => {
          if (error !== outdatedCopy) throw error;
        });
      }
      this.#failures.attemptSucceeded();
      this.#opener.arrival.succeeded();
    } catch (error) {
      this.#with.metrics.problem('replica-unavailable');
      this.#with.logger.warn({ error, log: this.#entry.log.name }, 'a replica is not available: trying again');
      this.#opener.arrival.failed(error);
      this.#tryAgain(this.#failures.attemptFailed(error));
      throw error;
    } finally {
      // In the same turn as the last check for news, so that none is missed.
      this.#settling = undefined;
    }
  }

  #passInTurn(): Promise<void> {
    const { limit, newLimit } = this.#with;
    // A move can take minutes, and must not hold up other logs. Each carrier allows only a few.
    if (this.#isNew && this.#entry.log.carrier !== undefined) return this.#pass();
    return (this.#isNew ? newLimit : limit).run(() => this.#pass());
  }

  /** A move does not wait that long once its log is frozen, which the catalog does not show. */
  #tryAgain(delayMs: number): void {
    if (this.#isClosed) return;
    this.#retry?.cancel();
    const pauseMs = this.#entry.log.carrier === undefined ? delayMs : Math.min(delayMs, retryMs);
    this.#retry = this.#with.clock.after(pauseMs, () => {
      if (pauseMs < delayMs && !this.#opener.arrival.isAwaited) this.#tryAgain(delayMs - pauseMs);
      else void this.settle().catch(() => {});
    });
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
    if (this.#entry.log.settings.compaction !== undefined) this.#open?.log.enableCompaction();
    this.#open?.log.changeRetention(retentionOf(this.#entry.log));
    this.#checkGroup();
    await this.#reportOpen();
  }

  /**
   * Corrects the catalog after a disk has returned. The open replica is not lost, which this node's
   * copy of the catalog may show only later. A successor on this node can never run next to it.
   */
  async #reportOpen(): Promise<void> {
    const { register } = this.#with;
    const own = this.#own.filter(({ state }) => state !== 'left');
    const open = own.find(({ id, disk }) => id === this.#open?.replica.id && disk === this.#init.disk);
    if (open === undefined) return;
    if (open.state === 'lost') await register.setFound(open);
    for (const other of own) {
      if (other !== open && other.state !== 'lost') await register.setLost(other, { isDeleted: false });
    }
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
        return await this.#opener.open(replica, isNew);
      } catch (error) {
        if (isNew || !isLoss(error)) throw error;
        cause = error;
      }
    }
    if (replica.state === 'lost') return;
    // This node's copy of the catalog may be older than a deletion that the node has carried out.
    const current = await register.current(replica);
    if (current === undefined || current.state === 'left') return;
    metrics.problem('replica-lost');
    logger.error({ error: cause, log: this.#entry.log.name }, 'the data of a replica is lost: it is replaced');
    await register.setLost(replica, { isDeleted: isMissing(cause) });
  }

  #started(open: OpenReplica): void {
    this.#open = open;
    if (open.log.member.state !== 'failed') this.#failures.opened();
    open.departures?.checkAll();
  }

  #failed(replica: CatalogReplica, error: unknown): void {
    if (error instanceof ConflictError) {
      this.#quarantine(replica, `conflicts with its leader (${error.message})`, error);
      return;
    }
    this.#with.metrics.problem('replica-failed');
    this.#with.logger.error({ error, log: this.#entry.log.name }, 'a replica has failed: it is opened again');
    this.#tryAgain(this.#failures.stopped(error));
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
    await deleteDirectory(this.#opener.directoryOf(replica), files);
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
    open?.gauge?.stop();
    await open?.log.close();
  }

  /** Call this when the catalog's entry or the group's leader has changed. */
  #checkGroup(): void {
    this.#open?.changes.check();
    this.#open?.leaderReturn.check();
    this.#open?.gauge?.check();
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
