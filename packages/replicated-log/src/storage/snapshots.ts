import { isNoSpace, type Log, LogError, type LogPosition } from '@commitlog/log';
import { type Index, RaftError, type SnapshotMeta } from '@commitlog/raft';
import { type DerivedState, decodeState, encodeState, stateFrom } from '../state/derived-state.js';
import type { LogState } from '../state/log-state.js';
import type { Configurations } from './configurations.js';
import type { Repairs } from './repairs.js';
import { pieceBytes, type Reserve } from './reserve.js';
import { hasKeptEntries, isStateSaved, stateAtStart } from './saved-state.js';
import type { Snapshot, SnapshotFile } from './snapshot-file.js';
import type { StagedSnapshot } from './staged-snapshot.js';
import { marksOf, type StateMarks } from './state-marks.js';
import { mayContain, termRuns } from './term-runs.js';

/** See `isSnapshotDerivable`, `carriesLogs` and `isCompacted` in `LogStorageSettings`. */
export interface SnapshotsSettings {
  readonly isDerivable: boolean;
  readonly carriesLogs: boolean;
  readonly isCompacted: boolean;
}

export interface SnapshotsComponents {
  readonly log: Log;
  readonly state: LogState;
  readonly file: SnapshotFile;
  readonly marks: StateMarks;
  readonly staged: StagedSnapshot;
  readonly configurations: Configurations;
  readonly repairs: Repairs;
  readonly reserve: Reserve;
  /** Whether the last write or check found no space. */
  readonly isFull: () => boolean;
}

const forgotten = 'the producers, the metadata and a closing from before its start, and may store a retry twice';

/** Stores the snapshots of a member, and removes the entries that they replace from its log. */
export class Snapshots {
  #settings: SnapshotsSettings;
  readonly #log: Log;
  readonly #state: LogState;
  readonly #file: SnapshotFile;
  readonly #marks: StateMarks;
  readonly #staged: StagedSnapshot;
  readonly #configurations: Configurations;
  readonly #repairs: Repairs;
  readonly #reserve: Reserve;
  readonly #isFull: () => boolean;

  constructor(settings: SnapshotsSettings, components: SnapshotsComponents) {
    this.#settings = settings;
    this.#log = components.log;
    this.#state = components.state;
    this.#file = components.file;
    this.#marks = components.marks;
    this.#staged = components.staged;
    this.#configurations = components.configurations;
    this.#repairs = components.repairs;
    this.#reserve = components.reserve;
    this.#isFull = components.isFull;
  }

  get isCompacted(): boolean {
    return this.#settings.isCompacted || this.#state.hasCompaction;
  }

  enableCompaction(): void {
    this.#settings = { ...this.#settings, isCompacted: true };
  }

  get newest(): Snapshot | null {
    return this.#file.newest;
  }

  /** The index of the newest snapshot; 0 if there is none. */
  get newestIndex(): Index {
    return this.newest?.meta.index ?? 0;
  }

  /**
   * Installs the staged snapshot of a leader. It is stored first: after a power cut, the next start
   * completes the rest.
   *
   * @param isReplaced whether the snapshot replaces the whole log ({@link isReplacedBy})
   */
  async install(meta: SnapshotMeta, isReplaced: boolean): Promise<void> {
    const snapshot = { meta, data: await this.#staged.take(meta.id) };
    const state = stateIn(snapshot);
    if (meta.index >= this.newestIndex) await this.#store(snapshot, { isUrgent: true });
    await this.#mark(state);
    if (isReplaced) await this.#reserve.spend(() => replaceBy(snapshot, this.#log, this.#configurations));
    this.#state.installed(state);
    if (isReplaced) await this.#repairs.truncate(0);
    else if (meta.index > this.#log.start.index) await this.#trim(state.start);
  }

  /**
   * Stores a snapshot of this member, and trims the log through `logStart`. Entries are removed
   * only when a file has the state that was derived from them, also on a full disk.
   */
  async save(snapshot: Snapshot, logStart: Index): Promise<void> {
    const state = stateIn(snapshot);
    const position = state.start;
    if (position.index < this.newestIndex) return;
    if (logStart <= this.#log.start.index) {
      // A log that has moved here never had the batches before its start.
      await this.#mark(state);
      return await this.#store(snapshot);
    }
    const start = logStart === position.index ? position : await this.#readablePosition(logStart);
    // The log keeps its start if damage hides the new one. The next snapshot trims it.
    if (start === undefined) return await this.#store(snapshot);
    const isWorthReserve = this.#isWorthReserve(snapshot, logStart);
    try {
      await (isWorthReserve ? this.#store(snapshot) : this.#reserve.protectFrom(() => this.#write(snapshot)));
    } catch (error) {
      if (!isNoSpace(error) || !isWorthReserve || !(await this.#mayTrimFirst(logStart))) throw error;
      await this.#mark(state);
      await this.#trim(start, true);
      return await this.#storeOrHold(snapshot);
    }
    await this.#mark(state);
    await this.#trim(start, this.#isFull() || !this.#reserve.isWhole);
    // Before another program takes the space.
    await this.#reserve.fill();
  }

  /**
   * A log that does not begin at 0 needs a snapshot of what was before. If that is lost, it is
   * derived from the manifest and a checkpoint.
   *
   * @returns what has happened, if the snapshot was lost
   * @throws RaftError `ERR_RAFT_STORAGE` if the members at that point are lost too, or state that
   *   this member must not forget
   */
  async rederive(): Promise<RaftError | undefined> {
    const { start } = this.#log;
    if (start.index <= this.newestIndex) return undefined;
    const placed = this.#configurations.at(start.index);
    if (placed === undefined) {
      const message = `the snapshot of entry ${start.index} cannot be read, so the members at that entry are unknown. Nothing was changed. Rebuild this replica from its peers under a new storage id`;
      throw new RaftError('ERR_RAFT_STORAGE', message);
    }
    if (await hasKeptEntries(this.#log)) this.enableCompaction();
    const isBound = this.#settings.isCompacted || (await this.#marks.has('ARCHIVED'));
    const state = await stateAtStart(this.#log, this.newest?.data, isBound);
    if (state === undefined) await this.#requireForgettable();
    const { index, term } = start;
    const { configuration, index: configurationIndex } = placed;
    const meta = { id: `derived.${index}.${term}`, index, term, configuration, configurationIndex };
    await this.#storeOrHold({ meta, data: encodeState(state ?? stateFrom(start)) });
    const result =
      state === undefined
        ? `This replica has forgotten ${forgotten}. If the log has other replicas, rebuild this one from them under a new storage id`
        : 'Nothing is lost: it was derived from other files';
    return new RaftError('ERR_RAFT_STORAGE', `${this.#file.path} had no snapshot of entry ${index}. ${result}`);
  }

  /**
   * A member without its state would store retries twice, and pass the loss on in its snapshots. It
   * may start only if the file is missing or old: a log stored by an earlier release has that after
   * a trim on a full disk, possibly on all members. And an operator removes the file to keep the
   * last replica.
   */
  async #requireForgettable(): Promise<void> {
    const { path } = this.#file;
    const remedy = 'Nothing was changed. Rebuild this replica from its peers under a new storage id';
    if (this.#settings.carriesLogs) {
      const message = `${path} cannot be read, and has the state of the logs that share this group. ${remedy}`;
      throw new RaftError('ERR_RAFT_STORAGE', message);
    }
    if (this.#settings.isCompacted) {
      const lastResort = 'If it is the last replica, restore the log from this directory or a backup';
      const message = `${path} cannot be read, and locates the compacted records of the log. ${remedy}. ${lastResort}`;
      throw new RaftError('ERR_RAFT_STORAGE', message);
    }
    const purpose = await this.#marks.purposeOfSnapshot();
    if (purpose !== undefined) {
      const lastResort = 'If it is the last replica, restore the log from a backup';
      throw new RaftError('ERR_RAFT_STORAGE', `${path} cannot be read, and ${purpose}. ${remedy}. ${lastResort}`);
    }
    if (await this.#file.isDamaged()) {
      const lastResort = `. If it is the last replica, remove the file: the log keeps its records, but forgets ${forgotten}`;
      const message = `${path} is damaged: its checksum is wrong. ${remedy}${this.#settings.isDerivable ? lastResort : ''}`;
      throw new RaftError('ERR_RAFT_STORAGE', message);
    }
  }

  /** Keeps a snapshot that the next start can derive only in memory, if the disk has no space. */
  async #storeOrHold(snapshot: Snapshot): Promise<void> {
    await this.#store(snapshot).catch((error: unknown) => {
      if (!isNoSpace(error)) throw error;
      this.#file.hold(snapshot);
    });
  }

  /** Whether the trim gives back about as much space as its snapshot takes. */
  #isWorthReserve({ data }: Snapshot, logStart: Index): boolean {
    const removed = this.#log.segments.slice(0, -1).filter(({ end }) => end.index <= logStart);
    const freedBytes = removed.reduce((sum, { bytes }) => sum + bytes, this.#file.stored?.data.length ?? 0);
    return data.length <= freedBytes + pieceBytes;
  }

  async #mayTrimFirst(start: Index): Promise<boolean> {
    if (this.#state.archive !== undefined) return false;
    const { isDerivable } = this.#settings;
    const range = { start, committed: this.#state.applied.index };
    return isDerivable && !this.isCompacted && (await isStateSaved(this.#log, this.#file.stored?.data, range));
  }

  async #store(snapshot: Snapshot, { isUrgent = false } = {}): Promise<void> {
    try {
      await this.#reserve.spendOnFile(snapshot.data.length, () => this.#write(snapshot), { isUrgent });
    } catch (error) {
      // The attempts may have released a part of the reserve.
      if (isNoSpace(error)) await this.#reserve.fill();
      throw error;
    }
  }

  /**
   * The state refers to later entries, such as the copies of a compaction, and the next start trims
   * their originals. So those entries must not depend on the journal.
   */
  async #write(snapshot: Snapshot): Promise<void> {
    await this.#log.syncSegments();
    await this.#file.save(snapshot);
  }

  async #mark(state: DerivedState): Promise<void> {
    for (const mark of marksOf(state)) await this.#reserve.spend(() => this.#marks.set(mark));
  }

  async #readablePosition(index: Index): Promise<LogPosition | undefined> {
    return await this.#log.positionAt(index).catch((error: unknown) => {
      if (error instanceof LogError && error.damage !== undefined) return undefined;
      throw error;
    });
  }

  /** The next write waits for the removal of files only if it needs their space. */
  async #trim(position: LogPosition, isSpaceNeeded = this.#isFull()): Promise<void> {
    const options = { isRemovalAwaited: isSpaceNeeded };
    await this.#reserve.spend(() => this.#log.trimBefore(position.index + 1, position, options));
    this.#configurations.compact(position.index);
    await this.#repairs.trimmed().catch((error: unknown) => {
      // The next trim or start tries again.
      if (!isNoSpace(error)) throw error;
    });
  }
}

/**
 * Whether an installed snapshot replaces the whole log. Otherwise the log contains the snapshot's
 * last entry, and the entries after it stay (§7, figure 13 step 6). Raft has compared the terms: it
 * truncates the log there if it conflicts. They are not read again, because a snapshot may be
 * installed to repair the damage that hides them.
 */
export function isReplacedBy({ index, term }: SnapshotMeta, { start, durable }: Log, truncateFrom?: Index): boolean {
  if (index <= start.index) return false;
  if (truncateFrom !== undefined && truncateFrom <= index + 1) return true;
  return durable.index < index || (durable.index === index && durable.term !== term);
}

async function replaceBy(snapshot: Snapshot, log: Log, configurations: Configurations): Promise<void> {
  await configurations.replace(snapshot.meta);
  await log.reset(stateIn(snapshot).start);
}

/**
 * Completes the installation of the newest snapshot, which a power cut may have interrupted.
 *
 * If damage hides whether the log contains the snapshot's last entry, the entries after it stay,
 * because they may be acknowledged. If they conflict, the leader truncates them like any others.
 */
export async function completeInstallation(
  snapshot: Snapshot,
  { log, configurations, marks }: Pick<SnapshotsComponents, 'log' | 'configurations' | 'marks'>,
): Promise<void> {
  const { meta } = snapshot;
  if (meta.index <= log.start.index) return;
  const state = stateIn(snapshot);
  for (const mark of marksOf(state)) await marks.set(mark);
  if (!(await mayContain(log, meta))) return await replaceBy(snapshot, log, configurations);
  try {
    await termRuns(log);
  } catch (error) {
    if (!(error instanceof RaftError)) throw error;
    // The snapshot contains the state up to its index, so only the later terms are needed.
    await termRuns(log, meta);
    await log.trimBefore(meta.index + 1, state.start);
  }
}

/** @throws TypeError if the snapshot is not the state of a log that starts at its index and term */
function stateIn({ meta, data }: Snapshot): DerivedState {
  const state = decodeState(data);
  const { start: position } = state;
  if (position.index === meta.index && position.term === meta.term) return state;
  throw new TypeError(
    `the snapshot of entry ${meta.index} of term ${meta.term} holds the state of a log that starts after entry ${position.index} of term ${position.term}`,
  );
}
