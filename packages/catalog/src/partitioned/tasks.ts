import type { SystemStore } from '@commitlog/cluster';
import { KvError } from '@commitlog/kv';
import { type Clock, Pace } from '@commitlog/runtime';
import { CatalogError } from '../records/catalog-error.js';
import { logsPerTurn, prefixes } from '../records/catalog-records.js';
import type { Cancellation, PartitionedLog } from '../records/catalog-types.js';
import {
  addsPartitions,
  type PartitionedRecord,
  partitionAt,
  partitionedPrefixes,
  readPartitioned,
  recordChange,
  type StoredPartitioned,
  type Task,
  targetOf,
} from '../records/partitioned-records.js';
import { joined, nothing, type Part, transact, transactionOf } from '../records/transact.js';
import type { PartitionChanges } from './partition-changes.js';

interface TasksComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly changes: PartitionChanges;
}

/** Partitions per step. Even the smallest reserve of a full disk can delete and purge this many. */
const stepPartitions = 16;
/** A step ends early at this size, if its partitions have many dead-letter logs. */
const stepOperationsMax = 256;
/** The tasks that work on full disks. */
const essentialKinds: readonly Task['kind'][] = ['delete', 'undelete', 'purge'];
/**
 * Deletes a key that never exists. Its prefix makes full disks accept a step, even one whose
 * partitions were all purged before.
 */
const essentialMark: Part = { conditions: [], operations: [{ kind: 'delete', key: prefixes.deleted }] };
/** The same, but only while the reserve also suffices for a whole deletion. */
const seriesMark: Part = { conditions: [], operations: [{ kind: 'delete', key: partitionedPrefixes.deleted }] };

export interface FinishOptions extends Cancellation {
  /**
   * Does only what a deletion needs, from the reserve if the disks are full. A task that adds
   * partitions stays open, because the reserve covers only the existing ones.
   */
  readonly isForDeletion?: boolean;
}

/**
 * Takes a change of a partitioned log to its partitions, which do not fit into one transaction.
 * Each step also writes its progress to the record. So any node can continue, and several at once.
 */
export class Tasks {
  readonly #with: TasksComponents;

  constructor(components: TasksComponents) {
    this.#with = components;
  }

  /**
   * Plans the transaction that decides a task. If one step is enough, it does the whole task.
   * Otherwise it writes only the record. Full disks accept that for a purge, because each step
   * frees space, and for another essential task if the reserve suffices for all its steps.
   *
   * @throws CatalogError if the task cannot be done
   */
  async begin(before: StoredPartitioned | undefined, log: PartitionedLog, wanted: Omit<Task, 'next'>): Promise<Part> {
    const task = { ...wanted, next: 0 };
    const checks = await this.#check(log, task);
    if (lengthOf(log, task) <= stepPartitions) {
      const { part, after } = await this.#step(log, task);
      if (after?.task === undefined) return joined([checks, part, recordChange(before, after)]);
    }
    return joined([recordChange(before, { log, task }), task.kind === 'purge' ? essentialMark : nothing]);
  }

  /** Does the remaining steps of a log's task, if it has one. @returns the current record */
  async finish(id: string, options: FinishOptions = {}): Promise<StoredPartitioned | undefined> {
    const { store } = this.#with;
    const { isForDeletion } = options;
    for (;;) {
      const stored = await readPartitioned(store, id, { isCurrent: true });
      if (stored?.task === undefined || (isForDeletion && addsPartitions(stored.task))) return stored;
      const { task, revision } = stored;
      let attempts = 0;
      const plan = async () => {
        attempts += 1;
        const current = attempts === 1 ? stored : await readPartitioned(store, id, { isCurrent: true });
        // Another node has done this step.
        if (current?.revision !== revision) return { result: undefined };
        const marks = isForDeletion ? [seriesMark] : [];
        return { result: undefined, transaction: transactionOf(joined([await this.#next(stored, task), ...marks])) };
      };
      await transact(store, plan, options);
    }
  }

  async #next(stored: StoredPartitioned, { isTentative, ...task }: Task): Promise<Part> {
    const { log } = stored;
    try {
      if (isTentative) await this.#check(log, task);
    } catch (error) {
      if (!(error instanceof CatalogError)) throw error;
      // No partition has changed yet. The caller tries again, and then gets this error.
      return recordChange(stored, task.kind === 'undelete' ? { log: { ...log, name: task.formerName! } } : undefined);
    }
    const { part, after } = await this.#step(log, task);
    return joined([part, recordChange(stored, after)]);
  }

  async #check(log: PartitionedLog, task: Task): Promise<Part> {
    const { changes, clock } = this.#with;
    const all = targetOf(log, task);
    return joined(await mapPartitions(all, clock, (index) => changes.check(all, task, index)));
  }

  async #step(
    log: PartitionedLog,
    task: Task,
  ): Promise<{ readonly part: Part; readonly after: PartitionedRecord | undefined }> {
    const all = targetOf(log, task);
    const length = lengthOf(log, task);
    const end = Math.min(task.next + stepPartitions, length);
    const parts: Part[] = essentialKinds.includes(task.kind) ? [essentialMark] : [];
    let { next } = task;
    if (next === 0) parts.push(await this.#with.changes.planSchedule(all, task));
    for (let operations = 0; next < end && operations < stepOperationsMax; next += 1) {
      const change = await this.#with.changes.plan(all, task, partitionAt(log, { ...task, next }));
      parts.push(change);
      if (change.hasMore) break;
      operations += change.operations.length;
    }
    return { part: joined(parts), after: next < length ? { log, task: { ...task, next } } : finished(all, task) };
  }
}

/** The number of partitions that a task changes. */
function lengthOf(log: PartitionedLog, task: Task): number {
  return log.missingFrom ?? targetOf(log, task).count;
}

function finished(log: PartitionedLog, { kind, isForced = false }: Task): PartitionedRecord | undefined {
  if (kind === 'purge') return undefined;
  if (kind !== 'undelete') return { log };
  const { deletedMs: _, restore: _restore, missingFrom, ...live } = log;
  return { log: live, task: missingFrom === undefined ? undefined : { kind: 'create', next: missingFrom, isForced } };
}

/** The error of a later step says that nothing was written, which is not true of the whole call. */
export async function afterDecision<Result>(name: string, steps: Promise<Result>): Promise<Result> {
  try {
    return await steps;
  } catch (error) {
    if (!(error instanceof KvError || error instanceof CatalogError)) throw error;
    const message = `the change of "${name}" is recorded, and the cluster continues it for all partitions. A step has failed: ${error.message}`;
    throw new CatalogError('unfinished', message);
  }
}

/** Reads something for each partition, and lets other work run in between. */
export async function mapPartitions<Result>(
  { count }: Pick<PartitionedLog, 'count'>,
  clock: Clock,
  read: (index: number) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const pace = new Pace({ clock }, logsPerTurn);
  for (let index = 0; index < count; index += 1) {
    await pace.next();
    results.push(await read(index));
  }
  return results;
}
