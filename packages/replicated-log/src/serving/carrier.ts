import type { RetentionPolicy } from '@commitlog/log';
import { type Clock, visitInTurns } from '@commitlog/runtime';
import type { CarriedLogState, CarriedLogs } from '../carried/carried-logs.js';
import { requireCarriedId } from '../entries/carried-batch.js';
import { closed, type ReplicatedLogError } from '../errors.js';
import { CarriedFailure } from '../housekeeping/job.js';
import { isInterruption } from '../housekeeping/scheduled-job.js';
import { DueLogs, type DueLogsComponents } from '../retention/due-logs.js';
import { CarriedLog } from './carried-log.js';
import type { CarriedLogComponents } from './carried-replica.js';

export interface CarrierComponents extends CarriedLogComponents {
  readonly carried: CarriedLogs;
  readonly groupLog: CarriedLogComponents['groupLog'] & DueLogsComponents['groupLog'];
  readonly clock: Clock;
  readonly onCarried: ((id: string) => void) | undefined;
}

export interface CarriedRetention {
  /** The time from which ages are counted. */
  readonly nowMs: () => number;
  readonly policyOf: (id: string) => RetentionPolicy;
  /** Whether a policy still holds. Asked before it removes records. */
  readonly isCurrent: (policy: RetentionPolicy, id: string) => Promise<boolean>;
}

/** A log that shares the Raft group of another one, in numbers. */
export interface CarriedSize {
  readonly endOffset: number;
  readonly bytes: number;
  /** Number of ranges of the group's log that contain its batches. Each costs memory. */
  readonly parts: number;
}

/** Trims at the same time share a sync, so that a check of thousands of logs takes seconds. */
const parallelMax = 64;

/** Serves the logs that share the Raft group of a member. */
export class Carrier {
  readonly #with: CarrierComponents;
  /** The logs that were asked for. Their users may still hold them. */
  readonly #logs: Map<string, CarriedLog> = new Map();
  readonly #due: DueLogs;
  #ended: ReplicatedLogError | undefined;

  constructor(components: CarrierComponents) {
    this.#with = components;
    this.#due = new DueLogs(components);
  }

  /** @throws TypeError for an invalid id */
  log(id: string): CarriedLog {
    let log = this.#logs.get(id);
    if (log === undefined) {
      requireCarriedId(id);
      log = new CarriedLog(this.#with.carried.of(id), this.#with);
      if (this.#ended !== undefined) log.end(this.#ended);
      this.#logs.set(id, log);
    }
    return log;
  }

  sizeOf(id: string, sinceMs: number): CarriedSize | undefined {
    const { carried } = this.#with;
    if (!carried.has(id) || carried.of(id).isNew) return undefined;
    const { state, partList } = carried.of(id);
    const first = partList.firstWhere((at) => partList.at(at)!.end.appendTime >= sinceMs);
    return { endOffset: state.applied.nextOffset, bytes: partList.bytesFrom(first), parts: partList.length };
  }

  /** Tells the logs whose batches were applied, and ends those that were removed. */
  onApplied(): void {
    const { carried, onCarried } = this.#with;
    for (const id of carried.takeChanged()) {
      const log = this.#logs.get(id);
      log?.onApplied();
      onCarried?.(id);
      // The entries after a removal may have created another log with this id.
      if (carried.has(id) && (log === undefined || log.serves(carried.of(id)))) continue;
      log?.end(closed());
      this.#logs.delete(id);
    }
  }

  /**
   * Applies the policy of each log. Ends early if this member does not lead, or if `isCurrent`
   * rejects, because each further question may wait for the same timeout.
   *
   * @throws CarriedFailure for the first log that has failed, after the others have had their turn
   */
  async retain({ nowMs, policyOf, isCurrent }: CarriedRetention): Promise<void> {
    const { group, carried } = this.#with;
    let failure: CarriedFailure | undefined;
    const failed = (id: string, error: unknown): void => {
      if (!isInterruption(error)) failure ??= new CarriedFailure(id, error);
    };
    let isAnswered = true;
    let first: Promise<boolean> | undefined;
    const ask = async (policy: RetentionPolicy, id: string): Promise<boolean> => {
      // The first question shows whether there are answers at all.
      if (first !== undefined) await first;
      if (!isAnswered) return false;
      const answer = isCurrent(policy, id).catch((error: unknown) => {
        failed(id, error);
        isAnswered = false;
        return false;
      });
      first ??= answer;
      return await answer;
    };
    const retain = async (id: string): Promise<void> => {
      const policy = policyOf(id);
      await this.log(id).retain(policy, nowMs(), () => ask(policy, id));
    };
    const ids: string[] = [];
    await this.#due.refresh();
    const beganMs = nowMs();
    await this.#visit((log) => {
      try {
        if (this.#due.mayBeDue(log, policyOf(log.id), beganMs)) ids.push(log.id);
      } catch (error) {
        failed(log.id, error);
      }
    });
    const waiting = ids.values();
    const work = async (): Promise<void> => {
      for (const id of waiting) {
        if (!group.isLeader || !isAnswered) return;
        // The log may have been removed meanwhile. Asking for it would create it again.
        if (!carried.has(id)) continue;
        await retain(id).catch((error: unknown) => failed(id, error));
      }
    };
    await Promise.all(Array.from({ length: Math.min(parallelMax, ids.length) }, work));
    if (failure !== undefined) throw failure;
  }

  /** Packs the states of the logs that have not changed since the last call. */
  async packIdle(): Promise<void> {
    await this.#visit(({ id, state }) => {
      if (!state.isPacked && this.#logs.get(id)?.holdsTables !== true) state.packIfIdle();
    });
  }

  end(error: ReplicatedLogError): void {
    this.#ended ??= error;
    for (const log of this.#logs.values()) log.end(error);
  }

  #visit(visit: (log: CarriedLogState) => void): Promise<void> {
    return visitInTurns(this.#with.carried, this.#with.clock, ([, log]) => visit(log));
  }
}
