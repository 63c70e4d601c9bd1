import { defaultLog, partitionName } from '@commitlog/api';
import { newId } from '@commitlog/cluster';
import type { Random } from '@commitlog/runtime';
import { CatalogError } from '../records/catalog-error.js';
import { entryOf, findStored, isHidden, keys, putLog, readEntry, servedEntry } from '../records/catalog-records.js';
import type {
  CatalogEntry,
  CatalogLog,
  CreateOptions,
  LogSettings,
  OpenedLog,
  OpenOptions,
  PartitionedLog,
} from '../records/catalog-types.js';
import {
  endedAt,
  findPartitioned,
  parsePartition,
  partitionsText,
  placeIn,
  readPartitioned,
  recordChange,
} from '../records/partitioned-records.js';
import { joined, type Part, type Plan, transact } from '../records/transact.js';
import type { Activation } from './activation.js';
import type { LogCount } from './log-count.js';
import type { LogNames } from './log-names.js';
import {
  changedSettings,
  hasPurpose,
  requireForkable,
  requireName,
  requireSettings,
  requireStream,
  requireType,
  type SettingsComponents,
  startsArchiving,
} from './log-settings.js';
import type { LookupComponents } from './lookup.js';
import { forkRetention, newLogSettings } from './new-log-retention.js';

interface CreationComponents extends LookupComponents, SettingsComponents {
  readonly random: Random;
  readonly count: LogCount;
  readonly names: LogNames;
  readonly activation: Activation;
}

/** What the creator of a log chooses. */
interface WantedLog extends Pick<CatalogLog, 'name' | 'stream' | 'deadLettersOf' | 'scheduleOf' | 'partition'> {
  readonly settings: Partial<LogSettings>;
}

interface CreationOptions extends OpenOptions, CreateOptions {
  /** Saves a round trip for a new name, and may cost a failed transaction for an existing one. */
  readonly isLikelyNew?: boolean;
}

/** Creates logs of every kind: plain logs, partitions, streams and forks. */
export class Creation {
  readonly #with: CreationComponents;

  constructor(components: CreationComponents) {
    this.#with = components;
  }

  /**
   * Creates a log, or returns the log that has the name.
   *
   * @throws CatalogError `invalid`, and as `plan` does
   */
  async open(wanted: WantedLog, options: CreationOptions): Promise<OpenedLog> {
    const { store, names, defaultEntry } = this.#with;
    const { name, settings, stream } = wanted;
    requireSettings(settings);
    if (stream !== undefined) requireStream(stream, settings);
    if (name === defaultLog) {
      if (defaultEntry !== undefined) return { entry: defaultEntry(), isNew: false };
      throw new CatalogError('default-log', `the name "${name}" is reserved: use another name`);
    }
    requireName(name);
    // The transaction checks that the name is free, so this node's copy is enough at first.
    let seemsFree = options.isLikelyNew === true && !(await findStored(store, name, { isCurrent: false }));
    const attempt = async (): Promise<Plan<OpenedLog>> => {
      const found = seemsFree ? undefined : await names.ownerOf(name, { isCurrent: true });
      seemsFree = false;
      if (found !== undefined) return { result: { entry: await servedEntry(store, entryOf(found)), isNew: false } };
      const placed = options.mayReplacePartition ? await this.#placed(wanted) : wanted;
      const { result, transaction } = await this.plan([await this.#withForkRetention(placed)], options);
      return { result: { entry: result[0]!, isNew: true }, transaction };
    };
    return await transact(store, attempt, options);
  }

  /**
   * Plans to write new logs, unless one of the names is taken.
   *
   * @throws CatalogError `too-many-logs`, `unavailable`, `unsealed`; `not-found` if the source of a
   * fork is gone
   */
  async plan(wanted: readonly WantedLog[], options: OpenOptions): Promise<Required<Plan<readonly CatalogEntry[]>>> {
    if (wanted.some(({ settings }) => startsArchiving(settings))) await this.#with.requireBucket?.();
    await this.#with.count.requireRoom(...wanted.map(({ name }) => name));
    const logs = wanted.map((each) => this.newLog(each));
    const parts = await Promise.all(logs.map((log) => this.#writing(log, options)));
    return {
      result: parts.map(({ entry }) => entry),
      transaction: {
        if: parts.flatMap(({ conditions }) => conditions),
        do: parts.flatMap(({ operations }) => operations),
      },
    };
  }

  newLog({ name, settings, ...purpose }: WantedLog): CatalogLog {
    const { clock, random, newLogRetention } = this.#with;
    return {
      id: newId(random),
      name,
      group: newId(random),
      settings: newLogSettings(settings, newLogRetention),
      state: 'created',
      createdMs: clock.wallMs(),
      ...purpose,
    };
  }

  /** A log with the name of a deleted partition becomes that partition. */
  async #placed(wanted: WantedLog): Promise<WantedLog> {
    const place = parsePartition(wanted.name);
    const all = place && (await findPartitioned(this.#with.store, place.name, { isCurrent: false }))?.log;
    if (place === undefined || all === undefined || place.index >= all.count) return wanted;
    const partition = wantedPartition(all, place.index);
    if (hasPurpose(partition, wanted.stream ?? {}))
      return { ...partition, settings: changedSettings(all, wanted.settings) };
    throw new CatalogError(
      'exists',
      `${partitionsText(all)}: create "${wanted.name}" without a type or a time to live`,
    );
  }

  /** A fork's default retention depends on its source. `#forking` refuses a missing source. */
  async #withForkRetention(wanted: WantedLog): Promise<WantedLog> {
    const { store, newLogRetention = {} } = this.#with;
    const fork = wanted.stream?.fork;
    if (fork === undefined || Object.keys(newLogRetention).length === 0) return wanted;
    const source = await readEntry(store, fork.source, { isCurrent: true });
    const retention = forkRetention(source?.log.settings.retention ?? {}, newLogRetention);
    return { ...wanted, settings: { retention, ...wanted.settings } };
  }

  async #writing(log: CatalogLog, options: OpenOptions): Promise<Part & { readonly entry: CatalogEntry }> {
    const { names, activation } = this.#with;
    const { entry, operations } =
      log.stream?.hasContent === true
        ? await activation.plan(log, options.first)
        : { entry: { log, replicas: [] }, operations: [putLog(log)] };
    const naming = await names.naming(log, options);
    const forking = await this.#forking(log);
    return {
      entry,
      conditions: [...naming.conditions, ...forking.conditions],
      operations: [...naming.operations, ...operations, ...forking.operations],
    };
  }

  /** The source of a fork must not be deleted in between, so its record is written, too. */
  async #forking({ id, stream }: CatalogLog): Promise<Part> {
    const { store, clock } = this.#with;
    if (stream?.fork === undefined) return { conditions: [], operations: [] };
    const { source } = stream.fork;
    const stored = await readEntry(store, source, { isCurrent: false });
    if (
      stored === undefined ||
      ['deleted', 'purged'].includes(stored.log.state) ||
      isHidden(stored.log, clock.wallMs())
    ) {
      throw new CatalogError('not-found', 'the source of the fork was deleted');
    }
    requireForkable(stored.log);
    // A change of a partitioned log may not have reached this partition yet.
    const all = stored.log.partition && (await readPartitioned(store, stored.log.partition.of, { isCurrent: false }));
    if (all !== undefined) requireForkable(all.log);
    // The source's type may be invalid if it was stored by an earlier release.
    if (stream.contentType !== stored.log.stream?.contentType) requireType(stream.contentType);
    const forking: Part = {
      conditions: [{ key: keys.log(source), modRevision: stored.revision }],
      operations: [putLog(stored.log), { kind: 'put', key: keys.fork(source, id), value: Buffer.alloc(0) }],
    };
    // The record is written, so that a concurrent change of all partitions sees the fork.
    return all === undefined ? forking : joined([forking, recordChange(all, all)]);
  }
}

export function wantedPartition(all: PartitionedLog, index: number): WantedLog {
  const { name, settings, contentType } = all;
  return {
    name: partitionName(name, index),
    settings,
    partition: endedAt(placeIn(all, index), 0),
    ...(contentType !== undefined && { stream: { contentType } }),
  };
}
