import { Watermark } from '@commitlog/log';
import { type MemberId, memberId, RaftError, type RaftGroup } from '@commitlog/raft';
import { type Timer, untilAborted } from '@commitlog/runtime';
import { closed, failed, KvError, notLeader } from './errors.js';
import { KvMachine, type KvMachineEvents } from './kv-machine.js';
import { LeaseKeeper } from './lease-keeper.js';
import {
  type KvStoreComponents,
  type KvStoreSettings,
  type ResolvedSettings,
  resolveSettings,
  trailingDefault,
} from './settings.js';
import { SnapshotSchedule } from './snapshot-schedule.js';
import { keyValueOf, type StateEvent } from './state/entry.js';
import type { KvState } from './state/kv-state.js';
import { KvStorage } from './storage/kv-storage.js';
import { StoreCopy } from './store-copy.js';
import type {
  Change,
  KeyValue,
  Page,
  RangeOptions,
  ReadOptions,
  RequestId,
  Store,
  Transaction,
  TransactionResult,
  WatchOptions,
} from './types.js';
import {
  requireKey,
  requireObject,
  requirePutOptions,
  requireRequest,
  requireText,
  requireTransaction,
  requireWhole,
} from './validation.js';
import { type Results, Writes } from './writes.js';

/** The Raft member, without the operations that only the store itself may use. */
export type Member = Pick<
  RaftGroup,
  'id' | 'self' | 'state' | 'status' | 'isLeader' | 'leader' | 'appliedIndex' | 'changeMembers' | 'transfer' | 'watch'
>;

/** Interval at which leases and waiting writes are checked. */
const tickMs = 100;
/** A follower has no leases to end, and accepts no writes. */
const followerTickMs = 500;
/** Shorter leases would end during an election. */
export const leaseTtlMsMin = 1000;

/** One member of a replicated key-value store. */
export class KvStore implements Store {
  readonly #storage: KvStorage;
  readonly #machine: KvMachine;
  readonly #group: RaftGroup;
  readonly #with: KvStoreComponents;
  readonly #sessionTtlMs: number;
  readonly #writes: Writes;
  readonly #leases: LeaseKeeper;
  readonly #snapshots: SnapshotSchedule;
  /** The revision up to which watches can report. */
  readonly #revision: Watermark;
  #appliedBytes = 0;
  #timer: Timer | undefined;
  /** The confirmation that has not begun yet. */
  #confirmation: Promise<unknown> | undefined;
  #end: KvError | undefined;
  #closing: Promise<void> | undefined;

  private constructor(
    { storage, machine, group }: { storage: KvStorage; machine: KvMachine; group: RaftGroup },
    { writes, sessionTtlMs, snapshotEveryBytes }: ResolvedSettings,
    components: KvStoreComponents,
  ) {
    const { clock, random, onProblem = () => {} } = components;
    this.#storage = storage;
    this.#machine = machine;
    this.#group = group;
    this.#with = components;
    this.#sessionTtlMs = sessionTtlMs;
    this.#revision = new Watermark(machine.state.revision);
    this.#writes = new Writes(writes, {
      group,
      clock,
      state: () => machine.state,
      essentialUsage: () => ({
        usedBytes: machine.essentialBytes,
        stateBytes: machine.stateBytesBeforeEssential,
        reservedBytes: storage.reservedBytes,
      }),
    });
    this.#leases = new LeaseKeeper({
      clock,
      state: () => machine.state,
      end: (lease) => this.#writes.submit({ kind: 'end-lease', lease }),
    });
    const snapshotBytes = (): number => machine.state.snapshotBytes;
    this.#snapshots = new SnapshotSchedule(snapshotEveryBytes, { group, snapshotBytes, clock, random, onProblem });
    this.#arm();
  }

  /**
   * Opens this node's member: its disk, and its part in the group. It takes part once the host is
   * started.
   *
   * @throws KvError `invalid` for a setting
   * @throws LogError, RaftError, TypeError as `LogStorage.open` and `RaftHost.open` do
   */
  static async open(settings: KvStoreSettings, components: KvStoreComponents): Promise<KvStore> {
    const { id, node, raft } = settings;
    const resolved = resolveSettings(settings);
    const { host, clock, random, onRole, onFailed, onProblem } = components;
    const storage = await KvStorage.open(resolved.storage, components);
    if (resolved.writes.seriesPrefixes.length > 0) storage.reserveForSeries();
    let opened: KvStore | undefined;
    let group: RaftGroup | undefined;
    const events: KvMachineEvents = {
      answered: (entry, answers) => {
        if (opened !== undefined) opened.#writes.answered(entry, answers);
      },
      changed: (bytes) => {
        if (opened !== undefined) opened.#changed(bytes);
      },
      restored: (index) => {
        if (opened !== undefined) opened.#writes.restored(index);
      },
    };
    const machine = new KvMachine(resolved.history, { storage, clock, events });
    try {
      group = await host.open(
        id,
        { trailing: trailingDefault, ...raft, self: memberId(node, storage.storageId) },
        {
          storage,
          format: storage.format,
          machine,
          random,
          onRole: (role, term, leader, cause) => {
            if (opened !== undefined) opened.#roleChanged(leader);
            onRole?.(role, term, leader, cause);
          },
          onFailed: (error) => {
            if (opened !== undefined) opened.#stop(failed(error));
            onFailed?.(error);
          },
          ...(onProblem && { onProblem }),
        },
      );
      opened = new KvStore({ storage, machine, group }, resolved, components);
      // The member already runs within `host.open`, and may have failed there.
      if (group.state === 'failed') opened.#stop(failed(group.failure));
      return opened;
    } catch (error) {
      if (group !== undefined) await host.close(id);
      await storage.close();
      throw error;
    }
  }

  /** This member, with its view of the others. */
  get member(): Member {
    return this.#group;
  }

  /** Campaigns at once. Call this when the first member of a new store is opened. */
  found(): void {
    this.#group.found();
  }

  /** Size of the entries that this member has applied since it was opened. */
  get appliedBytes(): number {
    return this.#appliedBytes;
  }

  async get(key: string, options: ReadOptions = {}): Promise<KeyValue | undefined> {
    requireKey(key);
    requireObject('options', options);
    const entry = (await this.#read(options)).get(key);
    return entry && keyValueOf(entry);
  }

  async range(options: RangeOptions = {}): Promise<Page> {
    requireObject('options', options);
    const { prefix = '', after, limit = 1000 } = options;
    requireText('prefix', prefix);
    if (after !== undefined) requireText('after', after);
    requireWhole('limit', limit, 1);
    const state = await this.#read(options);
    const entries: KeyValue[] = [];
    for (const entry of state.from(prefix, after)) {
      if (entries.length === limit) return { entries, revision: state.revision, hasMore: true };
      entries.push(keyValueOf(entry));
    }
    return { entries, revision: state.revision, hasMore: false };
  }

  /** Copies all keys in one step. The copy shares their values with the store. */
  async copy(options: ReadOptions = {}): Promise<StoreCopy> {
    requireObject('options', options);
    return new StoreCopy(Array.from((await this.#read(options)).from('')));
  }

  version(): symbol | undefined {
    return this.#end === undefined ? this.#machine.state.history.version : undefined;
  }

  /** @throws KvError `invalid` at once, and the errors of {@link Store.watch} while iterating */
  watch(options: WatchOptions = {}): AsyncGenerator<Change, void, undefined> {
    requireObject('options', options);
    const { prefix = '', from, signal } = options;
    requireText('prefix', prefix);
    if (from !== undefined) requireWhole('from', from, 1);
    return this.#changes(prefix, from ?? this.#machine.state.revision + 1, signal);
  }

  async transact(transaction: Transaction, request?: RequestId): Promise<TransactionResult> {
    const { succeeded, revision, results } = await this.#transact(transaction, request);
    return {
      succeeded,
      revision,
      results: results.map((result) =>
        'found' in result ? { found: result.found && keyValueOf(result.found) } : result,
      ),
    };
  }

  async put(
    key: string,
    value: Uint8Array,
    options: { readonly lease?: number; readonly request?: RequestId } = {},
  ): Promise<number> {
    requirePutOptions(options);
    const { lease, request } = options;
    const put = { kind: 'put', key, value } as const;
    const operation = lease === undefined ? put : { ...put, lease };
    return (await this.#transact({ do: [operation] }, request)).revision;
  }

  async delete(key: string, request?: RequestId): Promise<boolean> {
    const { results } = await this.#transact({ do: [{ kind: 'delete', key }] }, request);
    return 'changed' in results[0]! && results[0].changed === 1;
  }

  async compareAndSet(key: string, modRevision: number, value: Uint8Array, request?: RequestId): Promise<boolean> {
    const transaction = { if: [{ key, modRevision }], do: [{ kind: 'put', key, value }] } as const;
    return (await this.#transact(transaction, request)).succeeded;
  }

  async openSession(): Promise<number> {
    return (await this.#writes.submit({ kind: 'open-session', ttlMs: this.#sessionTtlMs })).id;
  }

  async grantLease(ttlMs: number): Promise<number> {
    requireWhole('ttlMs', ttlMs, leaseTtlMsMin);
    return (await this.#writes.submit({ kind: 'grant-lease', ttlMs })).id;
  }

  async renewLease(lease: number): Promise<void> {
    requireWhole('lease', lease, 1);
    this.#requireLeader();
    const { reign } = this.#leases;
    await this.#confirm();
    // Another leader may have ended the lease in between.
    if (reign !== this.#leases.reign) throw notLeader(this.#group.leader);
    this.#leases.renew(lease);
  }

  async revokeLease(lease: number): Promise<void> {
    requireWhole('lease', lease, 1);
    await this.#writes.submit({ kind: 'end-lease', lease });
  }

  /**
   * Settles all pending calls and releases the directory. Transfer the leadership first if this
   * member leads: `member.transfer`. Further calls do nothing.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Returns the state once it is recent enough. */
  async #read({ consistency = 'linearizable', signal }: ReadOptions): Promise<KvState> {
    signal?.throwIfAborted();
    if (this.#end !== undefined) throw this.#end;
    if (consistency === 'linearizable') await untilAborted(this.#confirm(), signal);
    else if (consistency !== 'serializable') {
      throw new KvError('invalid', `consistency: expected "linearizable" or "serializable", got "${consistency}"`);
    }
    return this.#machine.state;
  }

  /**
   * Waits until this member has applied everything that was committed at the time of the call. The
   * calls of one turn share a confirmation.
   */
  #confirm(): Promise<unknown> {
    this.#confirmation ??= Promise.resolve().then(() => {
      this.#confirmation = undefined;
      return this.#group.read().catch((error: unknown) => {
        throw this.#end ?? unconfirmed(error);
      });
    });
    return this.#confirmation;
  }

  async *#changes(
    prefix: string,
    from: number,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Change, void, undefined> {
    for (let next = from; ; next += 1) {
      signal?.throwIfAborted();
      if (this.#end !== undefined) throw this.#end;
      if (this.#revision.value < next) await this.#revision.reached(next, signal);
      const { history } = this.#machine.state;
      const events = history.at(next);
      if (events === undefined) {
        const message = `the changes from revision ${next} on are not kept any more, only those from ${history.first} on: read the state again, and watch from the revision after it`;
        throw new KvError('compacted', message);
      }
      const watched = events.filter(({ key }) => key.startsWith(prefix));
      if (watched.length > 0) yield { revision: next, events: watched.map(changeOf) };
    }
  }

  /** @throws KvError `invalid` at once; the promise rejects with the others */
  #transact(transaction: Transaction, request: RequestId | undefined): Promise<Results['transact']> {
    requireTransaction(transaction);
    const ofSession = request === undefined ? undefined : requireRequest(request);
    return this.#writes.submit({ kind: 'transact', transaction, request: ofSession });
  }

  #requireLeader(): void {
    if (this.#end !== undefined) throw this.#end;
    if (!this.#group.isLeader) throw notLeader(this.#group.leader);
  }

  #roleChanged(leader: MemberId | null): void {
    this.#leases.restart();
    if (!this.#group.isLeader) this.#writes.deposed(leader);
    else if (this.#end === undefined) this.#arm();
  }

  #changed(bytes: number): void {
    this.#revision.set(this.#machine.state.revision);
    this.#appliedBytes += bytes;
    this.#snapshots.applied(bytes);
  }

  #arm(): void {
    const { clock } = this.#with;
    this.#timer?.cancel();
    this.#timer = clock.after(this.#group.isLeader ? tickMs : followerTickMs, () => {
      const nowMs = clock.monotonicMs();
      this.#writes.tick(nowMs);
      this.#snapshots.tick();
      if (this.#group.isLeader) this.#leases.tick(nowMs);
      if (this.#end === undefined) this.#arm();
    });
  }

  #stop(error: KvError): void {
    this.#end ??= error;
    this.#timer?.cancel();
    this.#writes.end(this.#end);
    this.#revision.fail(this.#end);
  }

  async #close(): Promise<void> {
    this.#stop(closed());
    await this.#with.host.close(this.#group.id);
    await this.#storage.close();
  }
}

function changeOf(event: StateEvent): Change['events'][number] {
  return { key: event.key, current: event.value === undefined ? undefined : keyValueOf(event) };
}

function unconfirmed(cause: unknown): KvError {
  const reason = cause instanceof RaftError ? cause.message : String(cause);
  return new KvError('unavailable', `no leader has confirmed the read (${reason}): try again`, { cause });
}
