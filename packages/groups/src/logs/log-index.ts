import {
  awaitedAncestors,
  defaultLog,
  lettersNameOf,
  type PartitionProgress,
  partitionName,
  sourceNameOf,
} from '@commitlog/api';
import type { CatalogLog, CopiedCatalog, LogPartition } from '@commitlog/catalog';
import { decodeLog, isForksOnly, keys, ownCopy, partitionedNameOf, partitionNames, prefixes } from '@commitlog/catalog';
import type { SystemStore } from '@commitlog/cluster';
import { type KeyValue, KvError } from '@commitlog/kv';
import { type Clock, type Logger, sleep, visitInTurns, Wakeup } from '@commitlog/runtime';
import type { AwaitedLog } from '../state/ancestor-waits.js';
import { partitionKey, type Topic } from '../state/kafka-holdings.js';
import { matcherOf } from './patterns.js';

/** A log that exists, as groups need to know it. */
export interface IndexedLog {
  readonly id: string;
  readonly name: string;
  /** The revision of the store that created the log. 0 for `default`. */
  readonly createRevision: number;
  readonly createdMs: number;
  readonly isForDeadLetters: boolean;
  /** The id of the source of a dead-letter log. */
  readonly deadLettersOf?: string | undefined;
  /** `orders.dead` for the dead letters of a partition, unless a log has that name. */
  readonly sharedName?: string | undefined;
  /** The name of the partitioned log that it belongs to, and the number of its partitions. */
  readonly partitioned?: string | undefined;
  readonly partitions?: number | undefined;
  /** The id of that partitioned log, and its own number there. */
  readonly place?: Pick<LogPartition, 'of' | 'index' | 'earlierCounts' | 'generationEnds'> | undefined;
  readonly isCompacted?: boolean;
  /** Maximum age of its records. */
  readonly retentionMs?: number | undefined;
  /** Changes when the log is recovered. */
  readonly recovery?: string | undefined;
}

export interface LogIndexComponents {
  readonly store: SystemStore;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when a log was created, changed or deleted. */
  readonly onChange: (id: string) => void;
  /** Called when the data of a deleted log is gone, so that it can never come back. */
  readonly onPurged: (id: string) => void;
}

const againMs = 1000;
/** Number of logs that are decoded without a pause. */
const pageLogs = 100;

const ofDefault: IndexedLog = {
  id: defaultLog,
  name: defaultLog,
  createRevision: 0,
  createdMs: 0,
  isForDeadLetters: false,
};

/** All logs of the cluster in memory, so that patterns find them quickly. */
export class LogIndex {
  readonly #with: LogIndexComponents;
  readonly #logs: Map<string, IndexedLog> = new Map([[ofDefault.id, ofDefault]]);
  /** The ids of dead-letter logs in order, by the ids of their sources. */
  readonly #letters: Map<string, readonly string[]> = new Map();
  /** The ids of the logs that each name stands for. */
  readonly #named: Map<string, Set<string>> = new Map([[defaultLog, new Set([ofDefault.id])]]);
  readonly #closed = new AbortController();
  #loaded: Promise<void> | undefined;
  #topicChanges = 0;

  constructor(components: LogIndexComponents) {
    this.#with = components;
  }

  /** Rises when a topic of Kafka's protocol gets or loses a log, but not when a log changes. */
  get topicChanges(): number {
    return this.#topicChanges;
  }

  get(id: string): IndexedLog | undefined {
    return this.#logs.get(id);
  }

  /** The log with a name, or the partitions of the partitioned log with it. */
  named(name: string): readonly IndexedLog[] {
    return Array.from(this.#named.get(name) ?? [], (id) => this.#logs.get(id)!);
  }

  /** Unlike a member's patterns, these match dead-letter logs and others alike. */
  matches(id: string, patterns: readonly string[]): boolean {
    const log = this.#logs.get(id);
    return log !== undefined && matcherOf({ patterns, matchesDeadLetters: log.isForDeadLetters })(log);
  }

  /** What a name stands for in Kafka's protocol. Takes constant time. */
  topicOf(name: string): Topic | undefined {
    const [first = ''] = name.includes('/') ? [] : (this.#named.get(name) ?? []);
    const log = this.#logs.get(first);
    return log && { id: log.place?.of ?? log.id, partitions: log.partitions ?? 1 };
  }

  topicNameOf(id: string): string | undefined {
    const log = this.#logs.get(id);
    return log?.partitioned ?? log?.name;
  }

  partitionKeyOf(id: string): string | undefined {
    const log = this.#logs.get(id);
    return log && partitionKey(log.place?.of ?? id, log.place?.index ?? 0);
  }

  awaitedBy(id: string, cursorIn: (log: string) => number | undefined): readonly AwaitedLog[] {
    const { place, partitioned = '', partitions: count = 0 } = this.#logs.get(id) ?? {};
    if (place?.earlierCounts === undefined) return [];
    const logAt = (index: number): IndexedLog | undefined => this.named(partitionName(partitioned, index))[0];
    const progressIn = (index: number): PartitionProgress | undefined => {
      const log = logAt(index);
      const offset = log && cursorIn(log.id);
      return offset === undefined ? undefined : { offset, generationEnds: log!.place?.generationEnds };
    };
    const awaited = awaitedAncestors(place.index, { ...place, count }, progressIn);
    return awaited.map(({ index, endOffset }) => ({ log: logAt(index)!.id, endOffset }));
  }

  /** The ids of the partitions that had a partition's keys before it was added. */
  ancestorsOf(id: string): string[] {
    return this.awaitedBy(id, () => -1).map(({ log }) => log);
  }

  /** The first partition that a partitioned log lacks. Takes constant time if there is none. */
  missingPartitionOf(name: string): string | undefined {
    const ids = this.#named.get(name);
    const [first = ''] = ids ?? [];
    const { partitioned, partitions = 0 } = this.#logs.get(first) ?? {};
    if (partitioned !== name || ids?.size === partitions) return undefined;
    // During a growth, the new partitions have their count before all of them exist.
    const count = Math.min(...this.named(name).map((log) => log.partitions ?? partitions));
    return partitionNames(name, count).find((each) => !this.#named.has(each));
  }

  /** The dead-letter logs of a log, ordered by id. Usually there is at most one. */
  deadLettersOf(source: string): readonly IndexedLog[] {
    return this.#letters.get(source)?.map((id) => this.#logs.get(id)!) ?? [];
  }

  all(): Iterable<IndexedLog> {
    return this.#logs.values();
  }

  /** Resolves when all logs are known. The first call begins to read them. */
  loaded(): Promise<void> {
    this.#loaded ??= new Promise((resolve) => void this.#follow(resolve));
    return this.#loaded;
  }

  /** Takes the logs in a copy of the store, instead of following the store. */
  read(logs: CopiedCatalog['logs']): Promise<void> {
    return visitInTurns(logs, this.#with.clock, (log) => this.#put(log.id, log, log.createRevision), pageLogs);
  }

  close(): void {
    this.#closed.abort();
  }

  async #follow(onLoaded: () => void): Promise<void> {
    const { store, clock, logger } = this.#with;
    const { signal } = this.#closed;
    const wakeup = new Wakeup({ clock });
    while (!signal.aborted) {
      try {
        const from = await this.#load();
        onLoaded();
        for await (const { events } of store.watch({ prefix: prefixes.logs, from, signal })) {
          for (const { key, current } of events) this.#set(key.slice(prefixes.logs.length), current);
        }
      } catch (error) {
        if (signal.aborted) return;
        const isExpected = error instanceof KvError && (error.code === 'compacted' || error.code === 'unavailable');
        if (!isExpected) logger.warn({ error }, 'cannot follow the catalog for consumer groups: trying again');
        await wakeup.next(againMs, signal);
      }
    }
  }

  /** @returns the revision from which changes are still to be read */
  async #load(): Promise<number> {
    const { store, clock } = this.#with;
    const { signal } = this.#closed;
    const found = new Set([defaultLog]);
    let from: number | undefined;
    for (let after: string | undefined, hasMore = true; hasMore;) {
      const page = await store.range({
        ...{ prefix: prefixes.logs, limit: pageLogs, signal },
        // The first page shows how recent this node's copy must be.
        ...(after !== undefined && { after, ...ownCopy }),
      });
      from ??= page.revision + 1;
      for (const entry of page.entries) {
        const id = entry.key.slice(prefixes.logs.length);
        found.add(id);
        this.#set(id, entry);
      }
      after = page.entries.at(-1)?.key;
      hasMore = page.hasMore;
      if (hasMore) await sleep(0, clock);
    }
    for (const id of [...this.#logs.keys()]) if (!found.has(id)) this.#set(id, undefined);
    return from!;
  }

  #set(id: string, current: KeyValue | undefined): void {
    this.#put(id, current && decodeLog(current), current?.createRevision ?? 0);
  }

  #put(id: string, log: CatalogLog | undefined, createRevision: number): void {
    if (log?.isCarrier || log?.scheduleOf !== undefined) return;
    const isDeleted = log === undefined || log.state === 'deleted' || log.state === 'purged' || isForksOnly(log);
    const source = (log ?? this.#logs.get(id))?.deadLettersOf;
    if (source !== undefined) {
      const ids = [...(this.#letters.get(source) ?? []).filter((each) => each !== id), ...(isDeleted ? [] : [id])];
      if (ids.length === 0) this.#letters.delete(source);
      else this.#letters.set(source, ids.sort());
    }
    const before = this.#logs.get(id);
    for (const name of namesOf(before)) {
      const ids = this.#named.get(name)!;
      ids.delete(id);
      if (ids.size === 0) this.#named.delete(name);
    }
    if (isDeleted) {
      this.#logs.delete(id);
    } else {
      const { name, deadLettersOf, recovery } = log;
      this.#logs.set(id, {
        id,
        name,
        createRevision,
        createdMs: log.createdMs,
        isForDeadLetters: deadLettersOf !== undefined,
        deadLettersOf,
        partitioned: partitionedNameOf(log),
        partitions: log.partition?.count,
        place: log.partition,
        isCompacted: log.settings.compaction !== undefined,
        retentionMs: log.settings.retention.maxAgeMs,
        recovery,
      });
    }
    for (const name of namesOf(this.#logs.get(id)))
      this.#named.set(name, (this.#named.get(name) ?? new Set<string>()).add(id));
    if (topicNameOf(before) !== topicNameOf(this.#logs.get(id))) this.#topicChanges += 1;
    this.#updateSharedNames(id, [...namesOf(before), ...namesOf(this.#logs.get(id))]);
    this.#with.onChange(id);
    if (log === undefined) this.#with.onPurged(id);
  }

  /** A shared name depends on a dead-letter log, on its source, and on any log with that name. */
  #updateSharedNames(id: string, names: readonly string[]): void {
    const sources = new Set([id, this.#logs.get(id)?.deadLettersOf ?? id]);
    for (const name of names) for (const source of this.named(sourceNameOf(name) ?? '')) sources.add(source.id);
    for (const source of sources) {
      const partitioned = this.#logs.get(source)?.partitioned;
      const name = partitioned && lettersNameOf(partitioned);
      const sharedName = name === undefined || this.#named.has(name) ? undefined : name;
      for (const letters of this.deadLettersOf(source)) {
        if (letters.sharedName === sharedName) continue;
        this.#logs.set(letters.id, { ...letters, sharedName });
        this.#with.onChange(letters.id);
      }
    }
  }
}

/**
 * Whether the log of a stored cursor has left the catalog. Ids are never used again, so it never
 * comes back. This node's copy is recent enough, because it has the cursor, which is newer than the
 * log. A linearizable read for each deleted log would hold up the rounds of all groups.
 */
export async function isPurged(
  id: string,
  { index, store }: { readonly index: Pick<LogIndex, 'get'>; readonly store: SystemStore },
): Promise<boolean> {
  return index.get(id) === undefined && (await store.get(keys.log(id), ownCopy)) === undefined;
}

function namesOf(log: IndexedLog | undefined): readonly string[] {
  return [log?.name, log?.partitioned].filter((name) => name !== undefined);
}

function topicNameOf(log: IndexedLog | undefined): string | undefined {
  return namesOf(log).find((name) => !name.includes('/'));
}
