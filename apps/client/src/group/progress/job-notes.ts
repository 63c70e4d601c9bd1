import type { groupsV1 } from '@commitlog/api/client';
import type { Processor } from '../processor.js';
import type { ProgressSaves } from './progress-saves.js';
import type { Retries } from './retries.js';

/** What the notes need of their `LogWorker`. */
interface NotedWorker {
  readonly cursor: number;
  readonly processor: Processor;
  readonly retries: Retries;
  readonly saves: ProgressSaves;
}

/** A record ends without another attempt: as a dead letter with `error`, or else as handled. */
interface Decision {
  readonly id: number;
  readonly attempts: number;
  readonly error: Error | undefined;
}

/** Applies what former owners and operators say about the unfinished records of one log. */
export class JobNotes {
  readonly #worker: NotedWorker;
  readonly #mayGiveUp: (offset: number) => boolean;
  /** By offset, until the record is finished. */
  readonly #decisions = new Map<number, Decision>();
  #knownIds: readonly number[] = [];
  #busyLanes: ReadonlySet<number> | undefined;

  /** @param mayGiveUp false if the consumer has no dead letters */
  constructor(worker: NotedWorker, mayGiveUp: (offset: number) => boolean) {
    this.#worker = worker;
    this.#mayGiveUp = mayGiveUp;
  }

  /** Whether a former owner still runs a job in this lane. */
  isBusy(lane: number): boolean {
    return this.#busyLanes?.has(lane) === true;
  }

  decisionOn(offset: number): Decision | undefined {
    return this.#decisions.get(offset);
  }

  /** Takes the cluster's present list. */
  update({ jobs }: groupsV1.AssignedLog): void {
    const { notes = [], busyLanes = [] } = jobs ?? {};
    const [known, wereBusy] = [new Set(this.#knownIds), this.#busyLanes ?? []];
    for (const note of notes) if (!known.has(note.id) || this.#isDelayed(note)) this.#apply(note);
    this.#knownIds = notes.map(({ id }) => id);
    this.#busyLanes = busyLanes.length === 0 ? undefined : new Set(busyLanes.map(Number));
    for (const lane of wereBusy) if (!this.isBusy(lane)) this.#worker.processor.lanes?.laneFreed(lane);
  }

  finished(offset: number): void {
    this.#decisions.delete(offset);
  }

  /** After a seek, all records run again. */
  clear(): void {
    this.#decisions.clear();
  }

  report(): Pick<groupsV1.HeldLog, 'settledNotes'> | undefined {
    if (this.#knownIds.length === 0) return undefined;
    for (const offset of this.#decisions.keys()) if (offset < this.#worker.cursor) this.finished(offset);
    const open = new Set(Array.from(this.#decisions.values(), ({ id }) => id));
    return { settledNotes: this.#knownIds.filter((id) => !open.has(id)) };
  }

  /** Whether an attempt that was running when a decision arrived has failed since. */
  #isDelayed({ offset }: groupsV1.JobNote): boolean {
    return this.#decisions.has(Number(offset)) && this.#worker.retries.waitMs(Number(offset)) > 0;
  }

  #apply({ id, outcome, ...job }: groupsV1.JobNote): void {
    const { cursor, processor, retries, saves } = this.#worker;
    const [offset, lane] = [Number(job.offset), Number(job.lane)];
    const retry = retries.get(offset);
    // If this owner repeats earlier records of the key, it must not skip this one.
    const isValid = saves.wasNext(lane, offset) || (retry !== undefined && outcome?.kind !== 'handled');
    if (outcome === undefined || offset < cursor || !isValid) return;
    const { kind, dueAtMs = 0n, isPostponed = false, error = 'Error: the last attempt has failed' } = outcome;
    const attempts = Math.max(outcome.attempts, retry?.attempts ?? 0);
    if (kind === 'dead-letter' && !this.#mayGiveUp(offset)) return;
    if (kind === 'handled') this.#decisions.set(offset, { id, attempts, error: undefined });
    if (kind === 'dead-letter') this.#decisions.set(offset, { id, attempts, error: errorOf(error) });
    if (kind !== 'retry' && retry === undefined) return;
    retries.restore(offset, { ...retry, attempts, dueAtMs: Number(dueAtMs), isPostponed });
    processor.lanes?.retryChanged(lane, offset);
  }
}

/** Rebuilds an error from its name and message. */
function errorOf(text: string): Error {
  const [, name = 'Error', message = text] = /^(\w+): (.*)$/s.exec(text) ?? [];
  return Object.assign(new Error(message), { name, stack: text });
}
