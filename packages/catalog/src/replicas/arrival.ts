import { type Housekeeper, type LogStorage, MoveWriter, type ReplicatedLog } from '@commitlog/replicated-log';
import { type Clock, type Logger, type NewFiles, sleep } from '@commitlog/runtime';
import type { NodeState, Nodes } from '../placement/placement.js';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import type { ReplicaRegister } from '../records/replica-register.js';
import { checkEveryMs, MoveCopy } from './move-copy.js';
import type { MoveRules } from './move-rules.js';

export interface ArrivalComponents {
  readonly housekeeper: Housekeeper;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rules: MoveRules;
  readonly register: Pick<ReplicaRegister, 'setCaughtUp'>;
  /** The nodes of the cluster. */
  readonly nodes: () => Nodes;
  /** The log in this node's copy of the catalog. */
  readonly entry: () => CatalogEntry;
  /** The replica of a carrier on this node, if it is open. */
  readonly carrierOf: (id: string) => ReplicatedLog | undefined;
  /** Reads a log from the catalog, with every change that was answered before the call. */
  readonly currentEntry: (id: string) => Promise<CatalogEntry | undefined>;
}

interface Founder {
  readonly replica: CatalogReplica;
  /** The carrier's replica on the same node. */
  readonly carrier: ReplicatedLog;
}

/** Ends a copy that the catalog no longer asks for. */
export const outdatedCopy: Error = new Error('the log has moved, or has other founders');

/** The carrier's leader waits for all founders as long as its own copy took, plus this time. */
const patienceMsMin = 5000;
/** If the log is not frozen after this many such waits, a founder deletes its copy and retries. */
const patiencesMax = 12;
/** The leader may not take a log for short although this founder does. Then it needs a report. */
const shortReportMs = 1000;
/** Pause between attempts while appends wait, and between checks of a disk that is too full. */
export const retryMs = 1000;
/** Space that a move needs besides the records. With less, the catalog cannot note its end. */
const replicaBytes = 2 * 1024 * 1024;
/** A copy leaves as much space for appends as it takes, up to this size. */
const spareBytesMax = 64 * 1024 * 1024;
const runningStates: readonly NodeState[] = ['up', 'busy', 'full', 'draining'];

/** Brings one log from its carrier to a replica of its own on this node. */
export class Arrival {
  readonly #with: ArrivalComponents;
  readonly #attempts: ReturnType<Housekeeper['newAttempts']>;
  /** Ends the attempt that has begun with `logOf`. */
  #copying: AbortController | undefined;
  #isStopped = false;

  constructor(components: ArrivalComponents) {
    this.#with = components;
    this.#attempts = components.housekeeper.newAttempts();
  }

  /** Whether the log is frozen in its carrier, so that appends wait for the move. */
  get isAwaited(): boolean {
    const { log } = this.#with.entry();
    const carrier = isLeaving(log) ? this.#with.carrierOf(log.carrier!) : undefined;
    // Asking for a log that was removed would create it.
    return carrier?.carriedSize(log.id) !== undefined && carrier.carried(log.id).isFrozen;
  }

  /** Call this with each error of the log's replica. During a move, it is a failure of that job. */
  failed(error: unknown): void {
    const { log } = this.#with.entry();
    if (isLeaving(log) && !this.#isStopped) this.#attempts.failed({ kind: 'moving', log: log.name, error });
  }

  /** Call this when this node has done what the catalog asks for. */
  succeeded(): void {
    this.#attempts.forgetFailure();
  }

  /**
   * The log to which a replica belongs. Each attempt to move a log has another group, so this reads
   * the current catalog while the log has a carrier.
   *
   * @param seen the log in this node's copy of the catalog
   */
  async logOf(replica: CatalogReplica, seen: CatalogLog): Promise<CatalogLog> {
    if (seen.carrier === undefined) return seen;
    this.#copying = new AbortController();
    const current = await this.#with.currentEntry(seen.id);
    if (current?.replicas.some(({ id, state }) => id === replica.id && state !== 'left')) return current.log;
    throw new Error(`replica ${replica.id} was removed meanwhile`);
  }

  /**
   * Fills the storage of a founder with the log's batches from its carrier. Appends continue until
   * the founders have nearly all of them.
   *
   * @param target the new storage, and its files, which this writes to the disk
   * @throws `outdatedCopy`; another error if that is not possible now. The directory may be
   * incomplete
   */
  async copy(
    described: CatalogLog,
    replica: CatalogReplica,
    target: { readonly storage: LogStorage; readonly files: NewFiles },
  ): Promise<void> {
    const { carrierOf, entry, register, rules, housekeeper, clock } = this.#with;
    const carrier = carrierOf(described.carrier!);
    if (carrier === undefined) throw new Error('the shared group of the log is not open on this node');
    if (this.#isStopped) throw new Error('this node stops');
    const { signal } = this.#copying!;
    signal.throwIfAborted();
    // The report is of a copy that was interrupted.
    if (replica.isCaughtUp) await register.setCaughtUp(replica, false);
    const log = carrier.carried(described.id);
    const writer = new MoveWriter(described.founders!, target.storage);
    const bytes = carrier.carriedSize(described.id)?.bytes ?? 0;
    const run = async (onWritten: (bytes: number) => void): Promise<void> => {
      const copy = new MoveCopy(rules.limits, { log, writer, housekeeper, onWritten, clock, signal });
      // In memory, this saves dozens of disk operations.
      await copy.begin();
      await target.files.settle();
      const beganMs = clock.monotonicMs();
      const urgency = rules.reasonFor(described, carrier)?.urgency ?? 0;
      await copy.catchUpInTurns(urgency, () => entry().replicas.some(({ isCaughtUp }) => isCaughtUp));
      await copy.catchUp();
      const patienceMs = patienceMsMin + clock.monotonicMs() - beganMs;
      await this.#followUntilFrozen(copy, { replica, carrier }, patienceMs);
      await copy.finish();
    };
    // Appends wait for a frozen log, so that needs only its size.
    const spareBytes = replicaBytes + (log.isFrozen ? 0 : Math.min(bytes, spareBytesMax));
    try {
      await carrier.withSpace({ bytes, spareBytes, isUrgent: log.isFrozen }, run);
    } catch (error) {
      // If this fails, the next attempt withdraws the report.
      if (!signal.aborted) register.setCaughtUp(replica, false).catch(() => {});
      throw error;
    }
  }

  /** Repeats a call after `copy` until it succeeds. A new copy would keep the log frozen longer. */
  async insistOn<T>(call: () => Promise<T>): Promise<T> {
    const { signal } = this.#copying!;
    for (;;) {
      try {
        return await call();
      } catch (error) {
        signal.throwIfAborted();
        this.failed(error);
        this.#with.logger.warn({ error, log: this.#with.entry().log.name }, 'a moving log waits for the catalog');
        await sleep(retryMs, this.#with.clock, signal);
        signal.throwIfAborted();
      }
    }
  }

  /** Call this when the log has changed in the catalog. */
  changed(before: CatalogLog, after: CatalogLog): void {
    const isPurged = after.state === 'purged' && before.state !== 'purged';
    const isOutdated = isPurged || after.carrier !== before.carrier || after.group !== before.group;
    if (!isOutdated) return;
    this.#copying?.abort(outdatedCopy);
    this.#attempts.forgetFailure();
  }

  stop(): void {
    this.#isStopped = true;
    this.#copying?.abort(new Error('this node stops'));
    this.#attempts.forgetFailure();
  }

  /** The founder on the carrier's leader freezes the log, once the others have caught up too. */
  async #followUntilFrozen(copy: MoveCopy, { replica, carrier }: Founder, patienceMs: number): Promise<void> {
    const { register, clock } = this.#with;
    const { log, signal } = copy;
    const sinceMs = clock.monotonicMs();
    let isReported = false;
    while (!log.isFrozen) {
      if (log.member.state !== 'running') throw new Error('the shared group of the log has stopped on this node');
      const waitedMs = clock.monotonicMs() - sinceMs;
      if (waitedMs >= patiencesMax * patienceMs)
        throw new Error('the log was not frozen in time: check the disk space of its nodes');
      if (!isReported && (!copy.isShort || waitedMs >= shortReportMs)) {
        isReported = true;
        // Without the report, the leader only waits longer.
        register.setCaughtUp(replica, true).catch(() => {});
      }
      const mayFreeze = log.member.isLeader && !log.isMoving;
      if (mayFreeze && (copy.isShort || this.#areFoundersReady(replica, waitedMs >= patienceMs))) {
        await this.#freezeIfItFits(copy, carrier, replica.log);
      }
      await sleep(checkEveryMs, clock, signal);
      signal.throwIfAborted();
      await copy.catchUp();
    }
  }

  /**
   * A frozen log takes no appends until a quorum has copied it and the catalog has noted that. The
   * disks may have filled since the founders claimed their space.
   */
  async #freezeIfItFits(copy: MoveCopy, carrier: ReplicatedLog, id: string): Promise<void> {
    const { log, isShort, signal } = copy;
    // Without reports, the other founders may still have to copy everything.
    const uncopiedBytes = isShort ? (carrier.carriedSize(id)?.bytes ?? 0) : 0;
    if (!(await carrier.isFreeOnQuorum(replicaBytes + uncopiedBytes))) {
      return await sleep(retryMs, this.#with.clock, signal);
    }
    // The log has grown while the other nodes answered.
    await copy.catchUp();
    signal.throwIfAborted();
    // After a failure, the next turn tries again, or another leader does.
    log.freeze().catch(() => {});
  }

  /** @param isLate whether the time to wait for all founders is over */
  #areFoundersReady(own: CatalogReplica, isLate: boolean): boolean {
    const { entry, nodes } = this.#with;
    const { log, replicas } = entry();
    const states = nodes();
    const others = replicas.filter(
      ({ id, state, node }) =>
        id !== own.id && state === 'wanted' && runningStates.includes(states.get(node) ?? 'gone'),
    );
    const reports = 1 + others.filter(({ isCaughtUp }) => isCaughtUp).length;
    // Without a quorum of copies, for example on full disks, the log would stay frozen.
    if (2 * reports <= log.founders!.length) return false;
    return isLate || others.every(({ isCaughtUp }) => isCaughtUp);
  }
}

/** A log has replicas of its own only once its move has begun. */
function isLeaving({ carrier, state }: CatalogLog): boolean {
  return carrier !== undefined && state !== 'purged';
}
