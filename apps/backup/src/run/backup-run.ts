import { isDeepStrictEqual } from 'node:util';
import { ApiError } from '@commitlog/api';
import type { LogDescription, RecordBatch } from '@commitlog/client';
import { LogError } from '@commitlog/log';
import { resultSourceOf } from '@commitlog/record';
import { hasErrorCode, mapAtOnce } from '@commitlog/runtime';
import type { BackedUpLog } from '../backup-contents.js';
import { type ExpectedError, isExpected, isUnreached } from '../errors.js';
import { BrokenOff } from './backup-log.js';
import { type LogToUpdate, type LogUpdateComponents, type UpdatedLog, updateLog } from './log-update.js';
import { askEnd, type LogEnd, type OpenTransactions } from './open-transactions.js';

/** What a run has done for a log. With both `updated` and `error`, newer records may be missing. */
export interface Outcome {
  readonly log: LogDescription;
  updated?: UpdatedLog;
  error?: ExpectedError;
}

interface Settings extends Pick<LogToUpdate, 'owned' | 'mayHaveGap' | 'isRestored' | 'isSameCluster' | 'signal'> {
  /** The entries of the last run, by the id that their log has in the cluster. */
  readonly entries: ReadonlyMap<string, BackedUpLog>;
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
/** Maximum length of a chain of transforms that is followed back. */
const chainMax = 64;

/** Copies the records of many logs. A log that fails does not stop the others. */
export class BackupRun {
  /** By the id of the log, in the order of the list. */
  readonly outcomes: Map<string, Outcome> = new Map();
  /** The consumer groups whose results were copied. */
  readonly writers: Set<string> = new Set();
  readonly #settings: Settings;
  readonly #with: Components;
  /** The offset up to which the copied results cover each input log, by its id. */
  readonly #inputEnds: Map<string, number> = new Map();
  /** Where the logs ended when the run began, by their ids. */
  readonly #ends: Map<string, LogEnd> = new Map();
  #asking: Promise<unknown> | undefined;

  constructor(settings: Settings, components: Components) {
    this.#settings = settings;
    this.#with = components;
  }

  /** @throws errors that concern all logs */
  async copy(logs: readonly LogDescription[]): Promise<void> {
    await this.#copy(logs, { needsQuorum: true });
    // One slow election delays many logs at once, so each gets a second attempt.
    const unreached = logs.filter((log) => {
      const { error, updated } = this.#outcomeOf(log);
      return updated === undefined && isUnreached(error);
    });
    await this.#copy(unreached, { needsQuorum: false });
  }

  async #copy(logs: readonly LogDescription[], { needsQuorum }: { readonly needsQuorum: boolean }): Promise<void> {
    for (const log of logs) this.outcomes.set(log.id, { log });
    const readable = new Set<LogDescription>();
    await this.#each(logs, askedMax, async (log) => {
      if (log.state === 'created' || (await this.#isReadable(log, needsQuorum))) readable.add(log);
    });
    // The logs that wait for a transaction come last, so that they do not hold up the others.
    const isBlocked = ({ id }: LogDescription): boolean => this.#ends.get(id)?.blockedBy !== undefined;
    const ordered = logs.toSorted((one, other) => Number(isBlocked(one)) - Number(isBlocked(other)));
    // `default` first, because it shows whether the backup belongs to this cluster.
    for (const isDefault of [true, false]) {
      const some = ordered.filter((log) => readable.has(log) && (log.name === 'default') === isDefault);
      await this.#each(some, copiedMax, (log) => this.#updateToEnd(log, this.#ends.get(log.id)));
    }
  }

  /**
   * Logs are copied at different moments, so a result of `transform` may be newer than the copy of
   * its input. This adds those inputs, which may be results too, and then their dead letters.
   *
   * @param logs a list from after {@link copy}
   */
  async addInputs(logs: readonly LogDescription[]): Promise<void> {
    const isSound = ({ id }: LogDescription): boolean => this.outcomes.get(id)?.error === undefined;
    const endOf = (id: string): number => this.outcomes.get(id)?.updated?.entry.nextOffset ?? 0;
    let tried = new Map<string, number>();
    for (let step = 0; step < chainMax; step += 1) {
      const needed = new Map(this.#inputEnds);
      const behind = logs.filter(({ id }) => (needed.get(id) ?? 0) > Math.max(endOf(id), tried.get(id) ?? 0));
      if (behind.length === 0) break;
      await this.#each(behind.filter(isSound), copiedMax, (log) => this.#update(log, needed.get(log.id)));
      tried = needed;
    }
    // A replay reads a dead-letter log, and writes its own dead letters to the same log.
    const deadLetters = logs.filter(
      ({ id, deadLettersOf }) =>
        deadLettersOf !== undefined && (this.#inputEnds.has(deadLettersOf) || this.#inputEnds.has(id)),
    );
    await this.#each(deadLetters.filter(isSound), copiedMax, (log) => this.#updateToEnd(log));
  }

  /**
   * Follows a growth during the run. It adds the new partitions, and copies the others up to their
   * fences. Otherwise the backup could have a key's later records without its earlier ones.
   *
   * @param logs a list from after {@link copy}
   * @returns whether there was such a growth
   */
  async addGrowth(logs: readonly LogDescription[]): Promise<boolean> {
    const known = new Set(Array.from(this.outcomes.values(), ({ log }) => log.partition?.id));
    const changed = logs.filter(
      ({ id, partition }) =>
        partition?.earlierPartitions !== undefined &&
        known.has(partition.id) &&
        !isDeepStrictEqual(partition, this.outcomes.get(id)?.log.partition),
    );
    for (const log of changed) this.outcomes.set(log.id, { ...this.outcomes.get(log.id), log });
    const sound = changed.filter((log) => this.#outcomeOf(log).error === undefined);
    await this.#each(sound, copiedMax, (log) => this.#updateToEnd(log));
    return changed.length > 0;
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

  /** @param end up to which open transactions must end. Default: the current end of the log */
  async #updateToEnd(log: LogDescription, end?: LogEnd): Promise<void> {
    const outcome = this.#outcomeOf(log);
    if (log.state === 'created' || outcome.error !== undefined) return await this.#update(log);
    const source = this.#with.client.log(log.name);
    try {
      end ??= await askEnd(source, { logId: log.id, consistency: 'linearizable', signal: this.#settings.signal });
      await this.#with.transactions.waitFor(source, log.id, end);
    } catch (error) {
      if (!(error instanceof ApiError) || error.metadata.problem !== 'open-transaction') throw error;
      // The records before the transaction can still be copied.
      outcome.error = error;
    } finally {
      await source.close();
    }
    await this.#update(log);
  }

  async #update(log: LogDescription, untilOffset?: number): Promise<void> {
    const outcome = this.#outcomeOf(log);
    const { updated: before, error } = outcome;
    const onBatch = (batch: RecordBatch<Uint8Array>, recordsLeft: number): void => {
      this.#noteResult(log, batch);
      this.#with.onProgress(log.name, recordsLeft);
    };
    const toUpdate: LogToUpdate = {
      ...{ ...this.#settings, log, untilOffset, onBatch },
      old: before?.entry ?? this.#settings.entries.get(log.id),
      consistency: error === undefined ? 'linearizable' : 'committed',
      endsAtStableEnd: true,
      repairs: this.#settings.repairs && before === undefined,
    };
    const now = await updateLog(toUpdate, this.#with);
    const { added = 0, repaired = 0, damage = [] } = before ?? {};
    outcome.updated = {
      ...now,
      added: added + now.added,
      repaired: repaired + now.repaired,
      damage: [...damage, ...now.damage],
    };
  }

  #noteResult({ name }: LogDescription, { records }: RecordBatch<Uint8Array>): void {
    const source = resultSourceOf(records.at(-1)?.headers ?? []);
    if (source?.writer?.log !== name) return;
    this.writers.add(source.writer.group);
    this.#inputEnds.set(source.logId, Math.max(source.nextOffset, this.#inputEnds.get(source.logId) ?? 0));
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
    // A deleted log has vanished, also if the run had copied it before and came back for more.
    if (error.code === 'LOG_NOT_FOUND') delete outcome.updated;
    if (!isUnreached(error)) return;
    this.#asking ??= this.#with.askCluster().then(() => {
      this.#asking = undefined;
    });
    await this.#asking;
  }

  #outcomeOf(log: LogDescription): Outcome {
    if (!this.outcomes.has(log.id)) this.outcomes.set(log.id, { log });
    return this.outcomes.get(log.id)!;
  }
}
