import type { Alarm } from '@commitlog/cluster';
import { purgeCommand } from '../records/catalog-error.js';
import type { CatalogLog } from '../records/catalog-types.js';
import { wholeOf } from '../records/partitioned-records.js';

const hourMs = 3_600_000;

/** Warns of restores that began over an hour ago, because their hidden logs never expire. */
export class UnfinishedRestores {
  readonly #logs: Map<string, CatalogLog> = new Map();

  /** Call this for each log, and when it has changed. */
  note(log: CatalogLog): void {
    const isUnfinished = log.restore !== undefined && log.state === 'deleted';
    // Dead letters and schedules belong to the restore of their log.
    if (isUnfinished && (log.deadLettersOf ?? log.scheduleOf) === undefined) this.#logs.set(log.id, log);
    else this.#logs.delete(log.id);
  }

  clear(): void {
    this.#logs.clear();
  }

  alarms(nowMs: number): readonly Alarm[] {
    const old = [...this.#logs.values()].filter(({ createdMs }) => nowMs - createdMs >= hourMs);
    const [oldest] = old.sort((one, other) => one.createdMs - other.createdMs);
    if (oldest === undefined) return [];
    const log = wholeOf(oldest);
    const count = new Set(old.map((each) => wholeOf(each).id)).size;
    const hours = Math.floor((nowMs - oldest.createdMs) / hourMs);
    const all = count === 1 ? '' : ` \`commitlog log list --deleted\` shows all ${count} unfinished restores.`;
    const message = `The restore of "${log.name}" began ${hours} h ago, and is not finished. If its command has ended, run it again, or give up with ${purgeCommand(log)}.${all}`;
    return [{ kind: 'restore-unfinished', message, isWarning: true }];
  }
}
