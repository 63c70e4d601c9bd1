import { headerTextOf, recordsFrom, scheduleHeaders } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';

interface CronRecords {
  readonly ids: ReadonlySet<string>;
  /** They are before this offset. Infinite while their append is in flight. */
  endOffset: number;
}

/**
 * The crons that a scheduler has not applied yet, because they are in flight or behind an open
 * transaction. A client without `admin` must not replace these either.
 */
export class RecentCrons {
  readonly #replica: Pick<ServedLog, 'read' | 'endOffset'>;
  readonly #schedule: { readonly nextOffset: number };
  readonly #recent: Set<CronRecords> = new Set();

  constructor(replica: Pick<ServedLog, 'read' | 'endOffset'>, schedule: { readonly nextOffset: number }) {
    this.#replica = replica;
    this.#schedule = schedule;
  }

  /** Reads those that earlier leaders have admitted. */
  async load(signal: AbortSignal): Promise<void> {
    const offset = this.#schedule.nextOffset;
    if (offset >= this.#replica.endOffset) return;
    for await (const { bytes, nextOffset } of this.#replica.read({ from: { offset }, uncommitted: true, signal })) {
      const crons = recordsFrom(bytes, offset).filter(({ headers }) => headerTextOf(headers, scheduleHeaders.cron));
      this.#add(new Set(crons.map(({ key }) => String(key))), nextOffset);
    }
  }

  /** Notes the crons of a batch while it is appended, and until they are applied. */
  during<Result>(ids: ReadonlySet<string>, append: () => Promise<Result>): Promise<Result> {
    const added = this.#add(ids, Number.POSITIVE_INFINITY);
    if (added === undefined) return append();
    return Promise.try(append).finally(() => {
      added.endOffset = this.#replica.endOffset;
    });
  }

  has(id: string): boolean {
    this.#forgetApplied();
    return this.#recent.size > 0 && this.#recent.values().some(({ ids }) => ids.has(id));
  }

  #add(ids: ReadonlySet<string>, endOffset: number): CronRecords | undefined {
    if (ids.size === 0) return undefined;
    this.#forgetApplied();
    const added = { ids, endOffset };
    this.#recent.add(added);
    return added;
  }

  #forgetApplied(): void {
    for (const each of this.#recent) {
      if (each.endOffset > this.#schedule.nextOffset) return;
      this.#recent.delete(each);
    }
  }
}
