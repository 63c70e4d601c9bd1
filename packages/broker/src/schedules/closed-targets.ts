import { ApiError } from '@commitlog/api';
import type { CatalogLog } from '@commitlog/catalog';
import { type Clock, untilAborted, withTimeout } from '@commitlog/runtime';
import type { LogReader } from '../reads/log-reader.js';
import type { Logs } from '../routing/routes.js';
import { schedulerCaller } from './scheduler-logs.js';

export interface ClosedTargetsComponents {
  readonly logs: Pick<Logs, 'replicas'>;
  readonly reader: Pick<LogReader, 'read'>;
  readonly clock: Clock;
}

/** How long another node may take to answer, and how long its answer is used. */
const answerMs = 1000;

/**
 * Tells whether the target of a schedule is closed. Only its replicas know that, and the node that
 * runs the schedule may have none. Any replica is enough, so scheduling needs no quorum there.
 */
export class ClosedTargets {
  readonly #with: ClosedTargetsComponents;
  /** By the id of the target. */
  readonly #answers: Map<string, Promise<boolean>> = new Map();

  constructor(components: ClosedTargetsComponents) {
    this.#with = components;
  }

  async has(target: CatalogLog): Promise<boolean> {
    const { logs, clock } = this.#with;
    const replica = logs.replicas.openReplicaOf(target);
    if (replica !== undefined) return replica.isClosed;
    return await this.#answers.getOrInsertComputed(target.id, (id) => {
      const reason = (): Error => new ApiError('UNAVAILABLE', `no replica of "${target.name}" has answered`);
      const ask = (signal: AbortSignal): Promise<boolean> => untilAborted(this.#ask(target, signal), signal);
      // Without an answer we accept the entry. A closed target then shows as its problem.
      const answer = withTimeout({ timeoutMs: answerMs, reason }, clock, ask).catch(() => false);
      return answer.finally(() => clock.after(answerMs, () => this.#answers.delete(id)));
    });
  }

  async #ask({ name: log, id: logId }: CatalogLog, signal: AbortSignal): Promise<boolean> {
    const options = { from: 'end', linearizable: false, uncommitted: true, scope: 'stored' } as const;
    for await (const slice of this.#with.reader.read({ log, logId }, options, schedulerCaller(signal)))
      return slice.isClosed === true;
    return false;
  }
}
