import { LogError, type RetentionPolicy, type Watermark } from '@commitlog/log';
import type { Entry, RaftGroup } from '@commitlog/raft';
import { batchBytesMaxDefault, batchTypes, typeOf } from '@commitlog/record';
import { bufferOf } from '@commitlog/runtime';
import type { LogAppender } from './append/log-appender.js';
import { Archiver } from './archiving/archiver.js';
import type { CarriedProducers } from './carried/carried-producers.js';
import { CarrierCleaner } from './cleaning/carrier-cleaner.js';
import { Compactor } from './compaction/compactor.js';
import type { Jobs } from './housekeeping/housekeeper.js';
import type { Step } from './housekeeping/job.js';
import { ownersOf } from './owners.js';
import { type ReclaimableEnd, reclaimableEnd } from './reclaimable.js';
import { OverdueTransactions } from './retention/overdue-transactions.js';
import { ProducerExpiry } from './retention/producer-expiry.js';
import { Retention } from './retention/retention.js';
import { TrimmedSpace } from './retention/trimmed-space.js';
import type { Administration } from './serving/administration.js';
import type { Carrier } from './serving/carrier.js';
import type { ReplicatedLogComponents, ReplicatedLogSettings } from './settings.js';
import { ReplicaSpace } from './space/replica-space.js';
import type { LogStorage } from './storage/log-storage.js';
import { Scrub } from './storage/scrub.js';

/** The parts of a member on which its jobs work. */
export interface MemberParts {
  readonly storage: LogStorage;
  readonly group: RaftGroup;
  /** The index of the last applied entry. */
  readonly committed: Watermark;
  readonly appender: LogAppender;
  readonly administration: Administration;
  readonly carrier: Carrier;
  readonly carriedProducers: CarriedProducers;
  /** Requests known damaged batches from other members. Returns whether all were included. */
  readonly reportDamage: () => boolean;
  /** Called when appends that had to wait may go on. */
  readonly onRoom: () => void;
}

/** Default interval between checks. A record is removed within a minute, also by a slow check. */
const checkMsDefault = 30_000;

/**
 * The background jobs of one member, which its node's housekeeper runs. Every log has the first
 * ones. A log gets a cleaner, a compactor or an archiver when it needs one.
 */
export class LogJobs {
  readonly retention: Retention;
  readonly expiry: ProducerExpiry;
  readonly scrub: Scrub;
  /** Only with a coordinator to ask. */
  readonly overdue: OverdueTransactions | undefined;
  readonly #trimmed: TrimmedSpace;
  readonly space: ReplicaSpace;
  readonly #settings: ReplicatedLogSettings;
  readonly #with: ReplicatedLogComponents;
  readonly #parts: MemberParts;
  readonly #jobs: Jobs;
  #cleaner: CarrierCleaner | undefined;
  #compactor: Compactor | undefined;
  #archiver: Archiver | undefined;
  #isStopped = false;

  /** @throws LogError, ReplicatedLogError or TypeError for an invalid setting */
  constructor(settings: ReplicatedLogSettings, components: ReplicatedLogComponents, parts: MemberParts) {
    const { clock, onProblem = () => {}, nameOf = (id = settings.id) => id } = components;
    const { storage, group, reportDamage, onRoom } = parts;
    const { log, state } = storage;
    const { checkMs = checkMsDefault, ...policy } = settings.retention ?? {};
    const { housekeeper, diskBudget: budget } = ownersOf(components);
    this.#settings = settings;
    this.#with = components;
    this.#parts = parts;
    const space = new ReplicaSpace({ budget, group, clock, onRoom, measure: () => storage.measure() });
    const jobs = housekeeper.open(checkMs, {
      nameOf,
      // Without a repair, each later attempt would stop at the same entry.
      onError: (error) => {
        if (error instanceof LogError && error.damage !== undefined) reportDamage();
      },
      onStepEnded: () => space.brake.review(),
      // A log may get an archive while no entry is applied.
      onCheck: () => this.onApplied([]),
    });
    this.space = space;
    this.#jobs = jobs;
    try {
      const producerCount = (): number => state.producerCount + parts.carriedProducers.count;
      this.retention = this.#newRetention(policy);
      this.expiry = this.#newExpiry();
      this.overdue = this.#newOverdue();
      this.scrub = new Scrub(settings.scrub ?? { bytesPerSecond: 0 }, {
        log,
        state,
        group,
        clock,
        jobs,
        reportDamage,
        onProblem,
      });
      this.#trimmed = new TrimmedSpace(settings, {
        log,
        state,
        group,
        clock,
        jobs,
        space,
        reportDamage,
        onProblem,
        producerCount,
      });
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  /** `undefined` until another log has written to this one's Raft group. */
  get cleaner(): CarrierCleaner | undefined {
    if (this.#cleaner === undefined && this.#parts.storage.carried.writtenBytes > 0) this.#addCleaner();
    return this.#cleaner;
  }

  get compactor(): Compactor | undefined {
    return this.#compactor;
  }

  /** `undefined` for a log that neither has an archive nor is to get one. */
  get archiver(): Archiver | undefined {
    this.#archiver ??= this.#newArchiver();
    return this.#archiver;
  }

  /** See `ReplicatedLog.enableCompaction`. */
  enableCompaction(): void {
    if (this.#compactor !== undefined || this.#isStopped) return;
    const { clock, random, compaction: node } = this.#with;
    const { storage, group, committed: applied, administration } = this.#parts;
    const { log, state } = storage;
    storage.enableCompaction();
    const compactor = new Compactor(this.#settings, {
      log,
      state,
      group,
      applied,
      clock,
      random,
      node,
      space: this.space,
      jobs: this.#jobs,
      retention: this.retention.job,
      nowMs: this.#nowMs,
      reclaimableEnd: this.#reclaimableEnd,
      confirm: () => administration.confirm(),
    });
    this.#compactor = compactor;
    storage.staysOut = (hasCopy) => compactor.staysOut(hasCopy);
  }

  /** Appends can fill a disk between two regular checks, so the jobs hear of each. */
  onApplied(entries: readonly Entry[]): void {
    if (this.#isStopped) return;
    if (this.#parts.storage.isCompacted) this.enableCompaction();
    const { cleaner, compactor, archiver } = this;
    let [bytes, recordBytes] = [0, 0];
    for (const { data } of entries) {
      bytes += data.length;
      if ((compactor ?? archiver) && typeOf(bufferOf(data)) === batchTypes.data) recordBytes += data.length;
    }
    this.space.watchFor(cleaner ?? compactor ?? archiver);
    this.space.changed(bytes);
    this.#trimmed.drop();
    cleaner?.onApplied();
    compactor?.onRecords(recordBytes);
    archiver?.onRecords(recordBytes);
  }

  /** Call this when the member is no leader. */
  onDeposed(): void {
    this.#archiver?.abort();
  }

  stop(): void {
    this.#isStopped = true;
    this.#jobs.stop();
    this.space.stop();
  }

  /** The time from which ages are counted. No record is too old at the time 0. */
  readonly #nowMs = (): number => (this.#with.isClockTrusted?.() === false ? 0 : this.#with.clock.wallMs());

  readonly #policyOf = (id: string): RetentionPolicy => this.#settings.carriedRetention?.(id) ?? {};

  readonly #reclaimableEnd: ReclaimableEnd = (purpose) => {
    const { log, state, carried, isCompacted } = this.#parts.storage;
    const isCompacting = this.#compactor?.isRunning === true;
    return reclaimableEnd(purpose, { log, state, firstCarried: carried.firstNeeded, isCompacted, isCompacting });
  };

  #newRetention(policy: RetentionPolicy): Retention {
    const { isRetentionCurrent: isCurrent = async () => true } = this.#with;
    const { storage, group, appender, carrier } = this.#parts;
    const { log, state, carried } = storage;
    const nowMs = this.#nowMs;
    return new Retention(policy, {
      log,
      state,
      group,
      nowMs,
      isCurrent,
      jobs: this.#jobs,
      reclaimableEnd: this.#reclaimableEnd,
      trim: (start) => appender.trim(start),
      isShared: () => Number.isFinite(carried.firstNeeded),
      archivedObjects: () => this.archiver?.objects ?? [],
      retainCarried: () => carrier.retain({ nowMs, policyOf: this.#policyOf, isCurrent }),
    });
  }

  #newExpiry(): ProducerExpiry {
    const { clock, isClockTrusted = () => true } = this.#with;
    const { storage, group, appender, carriedProducers: carried } = this.#parts;
    return new ProducerExpiry(this.#settings.producerExpiry ?? {}, {
      group,
      clock,
      carried,
      isClockTrusted,
      state: storage.state,
      jobs: this.#jobs,
      commit: (entry) => appender.expire(entry),
    });
  }

  #newOverdue(): OverdueTransactions | undefined {
    const { clock, outcomeOfOverdue: outcomeOf } = this.#with;
    const { storage, group, appender, carrier } = this.#parts;
    if (outcomeOf === undefined) return undefined;
    return new OverdueTransactions({
      group,
      clock,
      outcomeOf,
      state: storage.state,
      carried: storage.carried,
      jobs: this.#jobs,
      mark: (marker, id) => (id === undefined ? appender : carrier.log(id)).mark(marker),
    });
  }

  #addCleaner(): void {
    const { storage, group, appender, carrier } = this.#parts;
    const { log, state, carried, format, segmentBytes } = storage;
    const packing: Step = { run: () => carrier.packIdle() };
    this.#jobs.add({ kind: 'packing', next: () => packing });
    this.#cleaner = new CarrierCleaner(
      { ...this.#settings.cleaning, segmentBytes },
      {
        log,
        state,
        carried,
        group,
        format,
        clock: this.#with.clock,
        space: this.space,
        jobs: this.#jobs,
        retention: this.retention.job,
        policyOf: this.#policyOf,
        reclaimableEnd: this.#reclaimableEnd,
        trim: (start) => appender.trim(start),
      },
    );
  }

  #newArchiver(): Archiver | undefined {
    const { archive: node, clock } = this.#with;
    const { storage, group, appender, administration } = this.#parts;
    const { log, state } = storage;
    if (node === undefined || (node.policy() ?? state.archive) === undefined) return undefined;
    const { archive, batchBytesMax = batchBytesMaxDefault } = this.#settings;
    return new Archiver(
      { ...archive, batchBytesMax },
      {
        log,
        state,
        group,
        node,
        clock,
        space: this.space,
        jobs: this.#jobs,
        retention: this.retention.job,
        nowMs: this.#nowMs,
        reclaimableEnd: this.#reclaimableEnd,
        confirm: () => administration.confirm(),
        commit: (start, archiving) => appender.archive(start, archiving),
      },
    );
  }
}
