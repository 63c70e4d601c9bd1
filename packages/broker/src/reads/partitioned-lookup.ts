import { generationOf, homesOf, laterPlacesOf, type PartitionLayout, type RecordPlace } from '@commitlog/api';
import { appendTimeOf, isTombstone, type RecordView, records } from '@commitlog/record';
import type { Caller } from '../calls/call.js';
import type { Permissions } from '../calls/permissions.js';
import type { FoundKey, KeyLookup } from '../calls/read-types.js';
import type { NamedLogs, NameResolver } from '../routing/name-resolver.js';
import { type KeyLookups, logsOfKey } from './key-lookups.js';
import type { LogReader } from './log-reader.js';

export interface PartitionedLookupComponents {
  readonly caller: Caller;
  readonly permissions: Permissions;
  readonly names: Pick<NameResolver, 'entryOf'>;
  readonly keys: Pick<KeyLookups, 'find'>;
  readonly reader: Pick<LogReader, 'bounds'>;
}

/** Number of partitions that one lookup searches at a time. */
const searchesMax = 8;

/** One lookup in a partitioned log: chooses the partitions, and the record that counts. */
export class PartitionedLookup {
  readonly #log: NamedLogs;
  readonly #lookup: KeyLookup;
  readonly #with: PartitionedLookupComponents;

  constructor(log: NamedLogs, lookup: KeyLookup, components: PartitionedLookupComponents) {
    this.#log = log;
    this.#lookup = lookup;
    this.#with = components;
  }

  async run(): Promise<FoundKey | undefined> {
    const { permissions, keys, caller } = this.#with;
    const { key, allPartitions } = this.#lookup;
    if (allPartitions) permissions.requireAll('consume', this.#log);
    const homes = logsOfKey(this.#log, key).map((log) => permissions.require('consume', log));
    const atHome = await keys.find(homes, this.#lookup, caller);
    // Without a result, the search has covered all homes.
    const strays = allPartitions ? await this.#straysOutside(atHome ? [atHome.log] : homes) : [];
    // As in a table, a tombstone does not delete the value that another partitioner has written.
    const [newest] = (atHome ? [atHome, ...strays] : strays)
      .filter((found) => !isTombstone(recordOf(found)))
      .sort((one, other) => appendTimeOf(other.batch) - appendTimeOf(one.batch));
    if (newest === undefined) return atHome;
    return (await this.#mayBeOutdated(newest)) ? { ...newest, mayBeOutdated: true } : newest;
  }

  /** The key's last record in each other partition, unless the log's own hash has put it there. */
  async #straysOutside(searched: readonly string[]): Promise<FoundKey[]> {
    const { keys, caller } = this.#with;
    const homes = homesOf(this.#lookup.key, this.#log.partitioned!);
    const left = this.#log.logs.filter((log) => !searched.includes(log));
    const strays: FoundKey[] = [];
    while (left.length > 0) {
      const searches = left.splice(0, searchesMax).map((log) => keys.find([log], this.#lookup, caller));
      for (const found of await Promise.all(searches)) {
        if (found === undefined) continue;
        const place = this.#placeOf(found);
        if (homes[generationOf(place, await this.#layoutFor(place))] !== place.partition) strays.push(found);
      }
    }
    return strays;
  }

  /** Call this after the search, so that it sees every trim that the search has seen. */
  async #mayBeOutdated(found: FoundKey): Promise<boolean> {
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
