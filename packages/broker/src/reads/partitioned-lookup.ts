import { ApiError, generationOf, homesOf, laterPlacesOf, type PartitionLayout, type RecordPlace } from '@commitlog/api';
import { appendTimeOf, isLocalTombstone, isTombstone, type RecordView, records } from '@commitlog/record';
import { mapAtOnce } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import type { Permissions } from '../calls/permissions.js';
import type { FoundKey, KeyLookup } from '../calls/read-types.js';
import type { NamedLogs, NameResolver } from '../routing/name-resolver.js';
import { budgetOf, type KeyLookups, logsOfKey } from './key-lookups.js';
import type { LogReader } from './log-reader.js';

export interface PartitionedLookupComponents {
  readonly caller: Caller;
  readonly permissions: Permissions;
  readonly names: Pick<NameResolver, 'entryOf'>;
  readonly keys: Pick<KeyLookups, 'find'>;
  readonly reader: Pick<LogReader, 'bounds'>;
}

/** A record of the key, and what decides between several. */
interface Candidate {
  readonly found: FoundKey;
  readonly timeMs: number;
  readonly isDeletion: boolean;
  readonly partition: number;
}

/** Number of partitions that one lookup searches at a time. */
const searchesMax = 8;
/** The budgets of the rounds before the last one. */
const earlyBytes = [2 ** 20, 2 ** 24];

/**
 * One lookup in a partitioned log: chooses the partitions, and the record that counts.
 *
 * Unless the log refuses misplaced keys, another partitioner may have written the key to any
 * partition, and the record that was appended last counts. Once a record is found, the other
 * partitions are searched only back to its time. Rounds with rising budgets find a recent record
 * before any partition is read to its start.
 */
export class PartitionedLookup {
  readonly #log: NamedLogs;
  readonly #lookup: KeyLookup;
  readonly #with: PartitionedLookupComponents;
  #newest: Candidate | undefined;
  #hasMetLocalTombstone = false;

  constructor(log: NamedLogs, lookup: KeyLookup, components: PartitionedLookupComponents) {
    this.#log = log;
    this.#lookup = lookup;
    this.#with = components;
  }

  async run(): Promise<FoundKey | undefined> {
    const { permissions, keys, caller } = this.#with;
    const { count, keyPlacement } = this.#log.partitioned!;
    const homes = logsOfKey(this.#log, this.#lookup.key);
    if (count === 1 || keyPlacement?.state === 'hash')
      return await keys.find([permissions.require('consume', homes[0]!)], this.#lookup, caller);
    permissions.requireAll('consume', this.#log);
    await this.#searchAll(homes);
    // A local tombstone follows a write to the key's own partition, which was searched earlier.
    if (this.#hasMetLocalTombstone) {
      const own = await keys.find(homes, { ...this.#lookup, notBeforeMs: this.#newest?.timeMs }, caller);
      if (own !== undefined) this.#consider(own);
    }
    if (this.#newest === undefined) return undefined;
    const { found, isDeletion } = this.#newest;
    return !isDeletion && (await this.#isBeforeTrim(found)) ? undefined : found;
  }

  async #searchAll(homes: readonly string[]): Promise<void> {
    const { keys, caller } = this.#with;
    const budget = budgetOf(this.#lookup);
    // After a growth, one of the homes may also have a record from a client with the old count.
    let others = this.#log.logs.filter((log) => homes.length > 1 || log !== homes[0]);
    let isHomeDone = false;
    for (const bytesMax of [...earlyBytes.filter((bytes) => bytes < budget), budget]) {
      /** @returns whether the budget was enough */
      const search = async (logs: readonly string[]): Promise<boolean> => {
        const lookup = { ...this.#lookup, bytesMax, notBeforeMs: this.#newest?.timeMs };
        try {
          const found = await keys.find(logs, lookup, caller);
          if (found !== undefined && (logs === homes || (await this.#isStray(found)))) this.#consider(found);
          return true;
        } catch (error) {
          const problem = error instanceof ApiError ? error.metadata.problem : undefined;
          if (problem === 'deleted-partition' && logs !== homes) return true;
          if (problem === 'budget' && bytesMax < budget) return false;
          throw error;
        }
      };
      if (!isHomeDone) isHomeDone = await search(homes);
      const areDone = await mapAtOnce(others, searchesMax, (log) => search([log]));
      others = others.filter((_, at) => !areDone[at]);
    }
  }

  /** Whether another partitioner than the log's own has put a record where it is. */
  async #isStray(found: FoundKey): Promise<boolean> {
    const place = this.#placeOf(found);
    const homes = homesOf(this.#lookup.key, this.#log.partitioned!);
    return homes[generationOf(place, await this.#layoutFor(place))] !== place.partition;
  }

  #consider(found: FoundKey): void {
    const record = recordOf(found);
    if (isLocalTombstone(record)) {
      this.#hasMetLocalTombstone = true;
      return;
    }
    const { partition } = this.#placeOf(found);
    const candidate = { found, timeMs: appendTimeOf(found.batch), isDeletion: isTombstone(record), partition };
    if (this.#newest === undefined || replaces(candidate, this.#newest)) this.#newest = candidate;
  }

  /**
   * Whether a trim may have removed a newer record of the key from a later partition. Call this
   * after the search, so that it sees every trim that the search has seen.
   */
  async #isBeforeTrim(found: FoundKey): Promise<boolean> {
    if (this.#log.partitioned!.earlierCounts === undefined) return false;
    const { reader, caller } = this.#with;
    const place = this.#placeOf(found);
    for (const { partition, offset } of laterPlacesOf(this.#lookup.key, place, await this.#layoutFor(place))) {
      if ((await reader.bounds(this.#log.logs[partition]!, caller)).startOffset > offset) return true;
    }
    return false;
  }

  /** Has the ends of only the key's partitions and the record's, because a log may have 1,024. */
  async #layoutFor(record: RecordPlace): Promise<PartitionLayout> {
    const partitioning = this.#log.partitioned!;
    const generationEnds: (readonly number[])[] = [];
    for (const index of new Set([record.partition, ...homesOf(this.#lookup.key, partitioning)])) {
      const entry = await this.#with.names.entryOf(this.#log.logs[index]!, partitioning);
      generationEnds[index] = entry?.log.partition?.generationEnds ?? [];
    }
    return { partitioning, generationEnds };
  }

  #placeOf(found: FoundKey): RecordPlace {
    return { partition: this.#log.logs.indexOf(found.log), offset: recordOf(found).offset };
  }
}

function recordOf({ batch }: FoundKey): RecordView {
  const [record] = records(batch);
  return record!;
}

/** As in a table, a value wins a tie with a tombstone, and then the first partition. */
function replaces(one: Candidate, other: Candidate): boolean {
  const order = one.timeMs - other.timeMs || Number(other.isDeletion) - Number(one.isDeletion);
  return (order || other.partition - one.partition) > 0;
}
