import { headerTextOf, recordsFrom, scheduleHeaders } from '@commitlog/record';
import type { ServedLog } from '@commitlog/replicated-log';

export interface RecentCronsComponents {
  readonly replica: Pick<ServedLog, 'read' | 'endOffset'> & {
    readonly member: { readonly appliedIndex: number; readonly status: { readonly lastIndex: number } };
  };
  readonly schedule: { readonly nextOffset: number };
}

interface CronRecords {
  readonly ids: ReadonlySet<string>;
  /** If Raft has them, they are at or before this index. Infinite while their append runs. */
  lastIndex: number;
  /** They are before this offset. Absent until the replica has applied `lastIndex`. */
  endOffset?: number;
}

/**
 * The crons that a scheduler has not applied yet, because they are in flight or behind an open
 * transaction. A client without `admin` must not replace these either.
 */
export class RecentCrons {
  readonly #with: RecentCronsComponents;
  /** The oldest comes first. */
  readonly #recent: Set<CronRecords> = new Set();
  /** Those of them without an `endOffset`. */
  readonly #unplaced: Set<CronRecords> = new Set();
  /** For each id, the last records that have it. */
  readonly #byId: Map<string, CronRecords> = new Map();

  /** @param former that of a failed scheduler of the same leader, whose appends may still run */
  constructor(components: RecentCronsComponents, former?: RecentCrons) {
    this.#with = components;
    for (const records of former === undefined ? [] : former.#recent) this.#add(records);
  }

  /** Reads those that earlier leaders have admitted. */
  async load(signal: AbortSignal): Promise<void> {
    const { replica, schedule } = this.#with;
    const offset = schedule.nextOffset;
    if (offset >= replica.endOffset) return;
    for await (const { bytes, nextOffset } of replica.read({ from: { offset }, uncommitted: true, signal })) {
      const crons = recordsFrom(bytes, offset).filter(({ headers }) => headerTextOf(headers, scheduleHeaders.cron));
      const ids = new Set(crons.map(({ key }) => String(key)));
      if (ids.size > 0) this.#add({ ids, lastIndex: 0, endOffset: nextOffset });
    }
  }

  /** Notes the crons of a batch while it is appended, and until they are applied. */
  during<Result>(ids: ReadonlySet<string>, append: () => Promise<Result>): Promise<Result> {
    if (ids.size === 0) return append();
    this.#forgetApplied();
    const records = { ids, lastIndex: Number.POSITIVE_INFINITY };
    this.#add(records);
    // An append can end before its batch is applied, and an aborted one even before the commit.
    return Promise.try(append).finally(() => {
      records.lastIndex = this.#with.replica.member.status.lastIndex;
    });
  }

  has(id: string): boolean {
    this.#forgetApplied();
    return this.#byId.has(id);
  }

  #add(records: CronRecords): void {
    this.#recent.add(records);
    if (records.endOffset === undefined) this.#unplaced.add(records);
    for (const id of records.ids) this.#byId.set(id, records);
  }

  #forgetApplied(): void {
    const { replica, schedule } = this.#with;
    for (const records of this.#unplaced) {
      if (records.lastIndex > replica.member.appliedIndex) break;
      records.endOffset = replica.endOffset;
      this.#unplaced.delete(records);
    }
    for (const records of this.#recent) {
      if (records.endOffset === undefined || records.endOffset > schedule.nextOffset) return;
      this.#recent.delete(records);
      for (const id of records.ids) if (this.#byId.get(id) === records) this.#byId.delete(id);
    }
  }
}
