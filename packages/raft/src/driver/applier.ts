import type { Entry, Index, RaftCore, SnapshotMeta, WriteNumber } from '../core/index.js';
import { RaftError, UnreadableError } from './errors.js';
import { isThenable, type StateMachine } from './machine.js';
import type { RaftStorage } from './storage.js';

const entriesMax = 4096;
const bytesMax = 4 * 1024 * 1024;

export interface ApplierEvents {
  applied(index: Index): void;
  unreadable(indexes: readonly Index[]): void;
  failed(error: unknown): void;
}

/**
 * Feeds the state machine with committed entries, and with snapshots that replace entries. One
 * operation at a time. The entries are on this disk, unless the machine is in memory.
 */
export class Applier {
  /** The state machine contains everything up to here. */
  applied: Index = 0;
  readonly #core: RaftCore;
  readonly #storage: RaftStorage;
  readonly #machine: StateMachine;
  readonly #events: ApplierEvents;
  #restores: { readonly snapshot: SnapshotMeta; readonly write: WriteNumber }[] = [];
  #persisted: WriteNumber = 0;
  #isRunning = false;
  /** Something arrived since the loop last checked. */
  #isKicked = false;
  #isStopped = false;
  /** The machine is between two states: an `apply` or a `restore` is in progress. */
  #isChanging = false;
  #between: (() => void)[] = [];
  #idle: (() => void)[] = [];

  constructor(core: RaftCore, components: { storage: RaftStorage; machine: StateMachine; events: ApplierEvents }) {
    this.#core = core;
    this.#storage = components.storage;
    this.#machine = components.machine;
    this.#events = components.events;
  }

  /** Starts from the snapshot on disk, if there is one, or from the log's start. */
  async start(snapshot: SnapshotMeta | null, logStart: Index): Promise<void> {
    this.applied = logStart;
    if (snapshot === null && logStart > 0 && this.#machine.restore !== undefined) {
      const what = `the log starts after ${logStart}, and there is no snapshot of what came before`;
      throw new RaftError('ERR_RAFT_STORAGE', what);
    }
    if (snapshot !== null && !(await this.#restore(snapshot))) throw missing(snapshot);
    const resumed = this.#machine.resume?.(this.#core.commitIndex);
    if (resumed !== undefined) this.#resume(resumed);
  }

  /** Starts nothing more, and resolves when the machine is idle. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    if (this.#isRunning) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  /**
   * The state up to `snapshot.index` comes from this snapshot once `write` is on disk. Must be
   * called before the commit that comes with it: until then the log may seem to contain these
   * entries, but contains others.
   */
  restore(snapshot: SnapshotMeta, write: WriteNumber): void {
    this.#restores.push({ snapshot, write });
  }

  persisted(write: WriteNumber): void {
    this.#persisted = Math.max(this.#persisted, write);
    this.kick();
  }

  /** The writes from `from` on failed, with the installs among them. */
  writeFailed(from: WriteNumber): void {
    this.#restores = this.#restores.filter((each) => each.write < from);
    this.kick();
  }

  /**
   * Calls `run` when the machine is exactly at `applied`: now, or after the operation in progress.
   */
  whenBetween(run: () => void): void {
    if (this.#isChanging) this.#between.push(run);
    else run();
  }

  /** There may be something to apply. */
  kick(): void {
    this.#isKicked = true;
    if (this.#isRunning || this.#isStopped) return;
    this.#isRunning = true;
    void this.#run();
  }

  #resume(index: Index): void {
    const { commitIndex } = this.#core;
    if (!Number.isSafeInteger(index) || index < this.applied || index > commitIndex) {
      throw new TypeError(`resume() must return an index from ${this.applied} to ${commitIndex}, got ${index}`);
    }
    this.applied = index;
  }

  async #run(): Promise<void> {
    try {
      while (this.#isKicked && !this.#isStopped) {
        this.#isKicked = false;
        if (this.#restores.length > 0) await this.#restoreNext();
        else await this.#applyNext();
      }
    } catch (error) {
      this.#events.failed(error);
    } finally {
      this.#isRunning = false;
      for (const resolve of this.#idle.splice(0)) resolve();
    }
  }

  /**
   * While a snapshot that covers the next entries is being written, nothing is applied. The end of
   * its write continues here.
   */
  async #restoreNext(): Promise<void> {
    const restore = this.#restores.findLast((each) => each.write <= this.#persisted);
    if (restore === undefined) return;
    this.#restores = this.#restores.filter((each) => each.write > restore.write);
    this.#isKicked = true;
    if (restore.snapshot.index <= this.applied || (await this.#restore(restore.snapshot))) return;
    const isNewerComing = this.#restores.some(({ snapshot }) => snapshot.index > restore.snapshot.index);
    if (!isNewerComing) throw missing(restore.snapshot);
  }

  async #applyNext(): Promise<void> {
    const first = this.applied + 1;
    const { commitIndex, durableIndex } = this.#core;
    const ready = this.#machine.isInMemory === true ? commitIndex : Math.min(commitIndex, durableIndex);
    const last = Math.min(ready, first + entriesMax - 1);
    if (first > last) return;
    let found: readonly Entry[] | null = this.#core.cached(first, last);
    if (found.length === 0) {
      // After the durable entries, the storage may still have others, which a write replaces.
      found = await this.#read(first, Math.min(last, durableIndex));
      if (found === null || this.#isStopped) return;
    }
    this.#isKicked = true;
    // The log was replaced during the read.
    if (this.#restores.length > 0) return;
    const data = this.#check(found, last);
    if (data.length > 0) {
      this.#isChanging = true;
      const applying = this.#machine.apply(data);
      if (isThenable(applying)) await applying;
    }
    this.#changed(first + found.length - 1);
  }

  /**
   * Returns null if some entries cannot be read. Their repair ends with a write, after which this
   * is tried again.
   */
  async #read(first: Index, last: Index): Promise<readonly Entry[] | null> {
    try {
      return await this.#storage.read(first, last, bytesMax);
    } catch (error) {
      if (!(error instanceof UnreadableError)) throw error;
      this.#events.unreadable(error.indexes.length > 0 ? error.indexes : [first]);
      return null;
    }
  }

  /**
   * Returns the data entries after checking that they are the committed ones: applying others could
   * never be undone.
   *
   * @throws RaftError if the storage returned something else
   */
  #check(found: readonly Entry[], last: Index): readonly Entry[] {
    const data: Entry[] = [];
    let next = this.applied + 1;
    if (found.length > last - next + 1) {
      throw new RaftError(
        'ERR_RAFT_STORAGE',
        `expected entries ${next} to ${last} from the storage, got ${found.length} entries`,
      );
    }
    if (found.length === 0) throw new RaftError('ERR_RAFT_STORAGE', `entry ${next} was written, and is not found`);
    for (const entry of found) {
      const term = this.#core.termAt(next);
      if (entry.index !== next || entry.term !== term) throw otherEntry(next, term, entry);
      if (entry.type === 'data') data.push(entry);
      next += 1;
    }
    return data;
  }

  /** Returns whether the snapshot was available. */
  async #restore(snapshot: SnapshotMeta): Promise<boolean> {
    const parts: Uint8Array[] = [];
    for (let offset = 0; ;) {
      const part = await this.#storage.readSnapshot(snapshot.id, offset, bytesMax);
      if (part === null) return false;
      parts.push(part.data);
      offset += part.data.byteLength;
      if (part.isLast) break;
      if (part.data.byteLength === 0) {
        throw new RaftError(
          'ERR_RAFT_STORAGE',
          `expected more bytes of snapshot ${snapshot.id} at ${offset}, got none`,
        );
      }
    }
    if (this.#isStopped) return true;
    if (this.#machine.restore === undefined) {
      throw new TypeError(`snapshot ${snapshot.id} must be restored, and this state machine has no restore()`);
    }
    this.#isChanging = true;
    await this.#machine.restore(parts.length === 1 ? parts[0]! : Buffer.concat(parts));
    this.#changed(snapshot.index);
    return true;
  }

  #changed(index: Index): void {
    this.#isChanging = false;
    this.applied = index;
    this.#events.applied(index);
    const between = this.#between.splice(0);
    if (!this.#isStopped) for (const run of between) run();
  }
}

function otherEntry(index: Index, term: number | undefined, found: Entry): RaftError {
  const [wanted, got] = [`${index} of term ${term}`, `${found.index} of term ${found.term}`];
  return new RaftError('ERR_RAFT_STORAGE', `entry ${wanted} is committed, and ${got} was read in its place`);
}

function missing({ id, index }: SnapshotMeta): RaftError {
  return new RaftError('ERR_RAFT_STORAGE', `the storage lists snapshot ${id} of index ${index}, but cannot find it`);
}
