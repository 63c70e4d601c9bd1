import { ApiError } from '@commitlog/api';
import type { LogDescription } from '@commitlog/client';
import { LogError } from '@commitlog/log';
import { hasErrorCode, mapAtOnce } from '@commitlog/runtime';
import type { BackedUpLog } from '../backup-contents.js';
import { isExpected, isUnreached } from '../errors.js';
import { isSchedule } from '../schedule-logs.js';
import { BrokenOff } from './backup-log.js';
import type { ClusterState } from './cluster-state.js';
import { CompactionLease, needsLease } from './compaction-lease.js';
import { LogAtCut } from './log-at-cut.js';
import { identityOf } from './log-identity.js';
import { type LogToUpdate, type LogUpdateComponents, type UpdatedLog, updateLog } from './log-update.js';
import { askEnd, type LogEnd, type OpenTransactions } from './open-transactions.js';
import type { Outcome } from './outcome.js';
import type { ReadBatch } from './read-batch.js';

interface Settings
  extends Pick<LogToUpdate, 'clusterId' | 'owned' | 'mayHaveGap' | 'isRestored' | 'isSameCluster' | 'signal'> {
  readonly state: ClusterState;
  /** The entries of the last run, by the id that their log has in the cluster. */
  readonly entries: ReadonlyMap<string, BackedUpLog>;
  /** The directories of all copies in the backup. */
  readonly stored: ReadonlySet<string>;
  /** What this run has copied for an earlier cut, by the id of the log. */
  readonly earlier: ReadonlyMap<string, UpdatedLog>;
  /** The ids of the logs that have overtaken an earlier cut of this run. */
  readonly overtaking: ReadonlySet<string>;
  readonly repairs: boolean;
}

interface Components extends LogUpdateComponents {
  /** Fails if no server answers. */
  readonly askCluster: () => Promise<unknown>;
  readonly transactions: OpenTransactions;
  readonly onProgress: (log: string, recordsLeft: number) => void;
}

/** Number of logs that are asked for their end at a time. A stopped one takes a whole deadline. */
const askedMax = 256;
/** Number of logs that are copied at a time. Small ones mostly wait for syncs. */
const copiedMax = 16;
/** Number of unchanged logs whose copies a run checks. Each run takes others. */
const checkedMax = 50;
/** After the cut, the log was deleted or renamed, was trimmed, or has become compacted. */
const overtakingCodes = ['LOG_NOT_FOUND', 'OFFSET_OUT_OF_RANGE', 'ABORTED'];

/** Copies the records of many logs, up to one cut. A log that fails does not stop the others. */
export class BackupRun {
  /** By the id of the log, in the order of the list. */
  readonly outcomes: Map<string, Outcome> = new Map();
  readonly #settings: Settings;
  readonly #with: Components;
  readonly #atCut: ReadonlyMap<string, LogAtCut>;
  /** Up to where the logs are copied, by their ids. */
  readonly #ends: Map<string, LogEnd> = new Map();
  #asking: Promise<unknown> | undefined;

  constructor(settings: Settings, components: Components) {
    const { logs, ends } = settings.state;
    this.#settings = settings;
    this.#with = components;
    this.#atCut = new Map(Array.from(ends, ([id, end]) => [id, new LogAtCut(end)]));
    for (const log of logs) this.outcomes.set(log.id, { log, updated: settings.earlier.get(log.id) });
    for (const [id, { endOffset, stableEndOffset }] of ends) {
      this.#ends.set(id, { offset: endOffset, isBlocked: stableEndOffset < endOffset });
    }
  }

  /** @throws errors that concern all logs */
  async copy(): Promise<void> {
    const { client, place } = this.#with;
    const lease = new CompactionLease(this.#settings.state, client, place.clock);
    try {
      const logs = this.#withoutUnchanged(lease);
      await this.#copy(logs, { needsQuorum: true, lease });
      // One slow election delays many logs at once, so each gets a second attempt.
      const unreached = logs.filter((log) => {
        const { error, updated } = this.#outcomeOf(log);
        return isUnreached(error) && updated === this.#settings.earlier.get(log.id);
      });
      for (const log of unreached) delete this.#outcomeOf(log).error;
      await this.#copy(unreached, { needsQuorum: false, lease });
    } finally {
      await lease.end();
    }
  }

  /** Completes the logs that need no read, so that the time of a run follows what has changed. */
  #withoutUnchanged(lease: CompactionLease): readonly LogDescription[] {
    const { state, earlier, stored, repairs, isSameCluster } = this.#settings;
    const { place } = this.#with;
    const unchanged = state.logs.flatMap((log) => {
      const old = this.#entryOf(log);
      const isTrusted = earlier.has(log.id) || (isSameCluster && !repairs);
      if (!isTrusted || old?.directory === undefined || !stored.has(old.directory)) return [];
      const updated = this.#atCut.get(log.id)?.unchanged(log, old);
      return updated === undefined ? [] : { log, updated };
    });
    const first = place.clock.wallMs() % unchanged.length;
    for (const [at, { log, updated }] of unchanged.entries()) {
      const isChecked = earlier.size === 0 && (at - first + unchanged.length) % unchanged.length < checkedMax;
      if (isChecked) continue;
      Object.assign(this.#outcomeOf(log), { updated: this.#withEarlier(updated), isAtCut: true });
      lease.release(log.id);
    }
    return state.logs.filter((log) => !this.#outcomeOf(log).isAtCut);
  }

  async #copy(
    logs: readonly LogDescription[],
    { needsQuorum, lease }: { readonly needsQuorum: boolean; readonly lease: CompactionLease },
  ): Promise<void> {
    const readable = new Set<LogDescription>();
    await this.#each(logs, askedMax, async (log) => {
      const isKnown = log.state === 'created' || (needsQuorum && this.#atCut.has(log.id));
      if (isKnown || (await this.#isReadable(log, needsQuorum))) readable.add(log);
    });
    const rankOf = (log: LogDescription): number => {
      // These wait for a transaction, and must not hold up the others.
      if (this.#ends.get(log.id)?.isBlocked) return 3;
      if (this.#settings.overtaking.has(log.id)) return 0;
      // Their compaction or trim waits.
      return needsLease(log) ? 1 : 2;
    };
    const ordered = logs.toSorted((one, other) => rankOf(one) - rankOf(other));
    // `default` first, because it shows whether the backup belongs to this cluster.
    for (const isDefault of [true, false]) {
      const some = ordered.filter((log) => readable.has(log) && (log.name === 'default') === isDefault);
      await this.#each(some, copiedMax, async (log) => {
        await this.#waitForTransactions(log);
        await this.#update(log);
        lease.release(log.id);
      });
    }
  }

  /** A log without a quorum counts as failed, but a remaining replica may have new records. */
  async #isReadable(log: LogDescription, needsQuorum: boolean): Promise<boolean> {
    const { signal, entries } = this.#settings;
    const source = this.#with.client.log(log.name);
    try {
      const end = await askEnd(source, { logId: log.id, consistency: 'linearizable', signal });
      if (!this.#ends.has(log.id)) this.#ends.set(log.id, end);
      return true;
    } catch (error) {
      if (needsQuorum || !isUnreached(error)) throw error;
      this.#outcomeOf(log).error = error;
      const end = await askEnd(source, { logId: log.id, consistency: 'committed', signal });
      return end.offset > (entries.get(log.id)?.nextOffset ?? 0);
    } finally {
      await source.close();
    }
  }

  async #waitForTransactions(log: LogDescription): Promise<void> {
    const [outcome, end] = [this.#outcomeOf(log), this.#ends.get(log.id)];
    if (!end?.isBlocked || outcome.error !== undefined) return;
    const source = this.#with.client.log(log.name);
    try {
      await this.#with.transactions.waitFor(source, log.id, end);
    } catch (error) {
      if (!(error instanceof ApiError) || error.metadata.problem !== 'open-transaction') throw error;
      // The records before the transaction can still be copied.
      outcome.error = error;
    } finally {
      await source.close();
    }
  }

  async #update(log: LogDescription): Promise<void> {
    const outcome = this.#outcomeOf(log);
    const atCut = outcome.error === undefined ? this.#atCut.get(log.id) : undefined;
    const onBatch = (batch: ReadBatch, recordsLeft: number): void => {
      atCut?.note(batch);
      this.#with.onProgress(log.name, recordsLeft);
    };
    const old = this.#entryOf(log);
    const listed = this.#settings.entries.get(log.id);
    const wasBound = (old ?? listed)?.boundTo !== undefined;
    const toUpdate: LogToUpdate = {
      ...{ ...this.#settings, log, old, listed, onBatch },
      untilOffset: atCut?.end.endOffset,
      consistency: outcome.error === undefined ? 'linearizable' : 'committed',
      endsAtStableEnd: true,
      repairs: this.#settings.repairs && outcome.updated === undefined,
    };
    const now = await updateLog(toUpdate, this.#with);
    const isBound = wasBound || now.entry.hasTransactions;
    const copied = isBound ? { ...now, entry: { ...now.entry, boundTo: this.#identityOf(log) } } : now;
    const exact = log.state === 'created' ? copied : atCut?.entryOf(copied);
    if (atCut !== undefined && exact === undefined && isSchedule(log)) {
      // The snapshot of its new start may be after the end of the cut, so the copy is useless.
      throw new ApiError('ABORTED', 'it was trimmed during the backup: run the command again');
    }
    outcome.updated = this.#withEarlier(exact ?? copied);
    if (atCut !== undefined) outcome[exact === undefined ? 'isOvertaken' : 'isAtCut'] = true;
  }

  /** The entry whose copy a log may continue. */
  #entryOf(log: LogDescription): BackedUpLog | undefined {
    const { earlier, entries } = this.#settings;
    const last = earlier.get(log.id)?.entry ?? entries.get(log.id);
    return last?.boundTo === undefined || last.boundTo === this.#identityOf(log) ? last : undefined;
  }

  #identityOf({ id }: LogDescription): string {
    return identityOf(this.#settings.clusterId, id);
  }

  #withEarlier(now: UpdatedLog): UpdatedLog {
    const { added = 0, repaired = 0, damage = [] } = this.#settings.earlier.get(now.entry.id) ?? {};
    const sums = { added: added + now.added, repaired: repaired + now.repaired };
    return { ...now, ...sums, damage: [...new Set([...damage, ...now.damage])] };
  }

  async #each(
    logs: readonly LogDescription[],
    atOnce: number,
    step: (log: LogDescription) => Promise<void>,
  ): Promise<void> {
    await mapAtOnce(logs, atOnce, (log) => step(log).catch((error: unknown) => this.#fail(log, error)));
  }

  async #fail(log: LogDescription, error: unknown): Promise<void> {
    this.#settings.signal.throwIfAborted();
    // Errors of the backup's own disk concern all logs.
    const isOfDisk = error instanceof LogError || hasErrorCode(error, 'unwritable-file');
    const isOfAll = isOfDisk || (log.name === 'default' && error instanceof BrokenOff);
    if (!isExpected(error) || isOfAll) throw error;
    const outcome = this.#outcomeOf(log);
    outcome.error = error;
    outcome.isOvertaken = this.#atCut.has(log.id) && overtakingCodes.includes(error.code);
    // A deleted log has vanished, also if the run had copied it for an earlier cut.
    if (error.code === 'LOG_NOT_FOUND') delete outcome.updated;
    if (!isUnreached(error)) return;
    this.#asking ??= this.#with.askCluster().then(() => {
      this.#asking = undefined;
    });
    await this.#asking;
  }

  #outcomeOf({ id }: LogDescription): Outcome {
    return this.outcomes.get(id)!;
  }
}
