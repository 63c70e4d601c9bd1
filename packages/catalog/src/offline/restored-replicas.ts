import { defaultLog, scheduleTargetOf } from '@commitlog/api';
import type { DataDirectory, Identity } from '@commitlog/cluster';
import { newId } from '@commitlog/cluster';
import type { LogPosition } from '@commitlog/log';
import { appendTimeOf, batchBytesMaxLargest } from '@commitlog/record';
import { RestoredCarrier, type RestoredRecords, type RestoreSettings, restoreLog } from '@commitlog/replicated-log';
import type { Clock, Files, Random } from '@commitlog/runtime';
import { type CarrierKind, canShare, carrierIdOf, carrierKindOf, fillOf, newCarrier } from '../logs/carriers.js';
import { defaultSettings } from '../logs/log-settings.js';
import { encodeLog, encodeReplica, keys, memberOf } from '../records/catalog-records.js';
import type { CatalogEntry, CatalogLog, CatalogReplica } from '../records/catalog-types.js';
import { wholeOf } from '../records/partitioned-records.js';
import { type MoveLimits, moveLimits } from '../replicas/move-rules.js';
import { carrierSegmentBytesMax } from '../replicas/replica-settings.js';
import { type CatalogContent, RestoredPartitions } from './restored-partitions.js';

interface Components {
  readonly directory: DataDirectory;
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
}

/** A carrier that is being written, with what it has got so far. */
interface FilledCarrier {
  readonly id: string;
  readonly writer: RestoredCarrier;
  logs: number;
  bytes: number;
}

/** The logs of a carrier share their append times, so a log that is further ahead stays apart. */
const aheadMsMax = 60_000;

/**
 * Writes the records of a restore: small logs into carriers, and others into replicas of their own.
 */
export class RestoredReplicas {
  readonly partitions: RestoredPartitions = new RestoredPartitions();
  /** The logs and carriers for the catalog, with their own replicas. */
  readonly #entries: CatalogEntry[] = [];
  readonly #identity: Identity;
  readonly #with: Components;
  readonly #carriers: Map<string, FilledCarrier> = new Map();
  readonly #smallLogs: Record<CarrierKind, number> = { lasting: 0, expiring: 0, capped: 0 };
  readonly #limits: Pick<MoveLimits, 'largeBytes' | 'groupsMax'>;
  #ownGroups = 0;

  /** @param limits as for moves. A node with a lower size limit moves further logs out */
  constructor(
    identity: Identity,
    components: Components,
    limits: Pick<MoveLimits, 'largeBytes' | 'groupsMax'> = moveLimits,
  ) {
    this.#limits = limits;
    this.#identity = identity;
    this.#with = components;
  }

  /** @returns the end of the log; `undefined` if it has neither records nor `emptyAt` */
  addDefault(records: RestoredRecords): Promise<LogPosition | undefined> {
    return restoreLog({ ...records, ...this.#settingsOf(defaultLog), storageId: this.#identity.storageId }, this.#with);
  }

  /**
   * @param log in the state `created`
   * @returns as {@link addDefault} does
   */
  async add(log: CatalogLog, records: RestoredRecords): Promise<LogPosition | undefined> {
    const { first, isAll, batches } = await peek(records.batches, this.#limits.largeBytes);
    const last = first.at(-1);
    if (last === undefined && records.emptyAt === undefined) {
      this.#entries.push({ log, replicas: [] });
      return undefined;
    }
    const isAhead = last !== undefined && appendTimeOf(last) > this.#with.clock.wallMs() + aheadMsMax;
    const isLarge = !isAll && this.#ownGroups < this.#limits.groupsMax;
    if (isLarge || isAhead || !canShare(log)) {
      this.#ownGroups += 1;
      return await restoreLog({ ...records, batches, ...this.#found(log) }, this.#with);
    }
    const carrier = this.#nextCarrier(carrierKindOf(log));
    carrier.logs += 1;
    this.#entries.push({ log: { ...log, state: 'active', carrier: carrier.id }, replicas: [] });
    return await carrier.writer.add(log.id, { ...records, batches: countedIn(carrier, batches) });
  }

  /** Syncs the carriers, and returns the keys of the new catalog. */
  async finish(): Promise<{ readonly content: CatalogContent; readonly warnings: readonly string[] }> {
    for (const { writer } of this.#carriers.values()) await writer.finish();
    const { partitions } = this;
    const entries = withScheduleLinks(withDeadLetterLinks(this.#entries).map((entry) => partitions.placed(entry)));
    return { content: [...entries.flatMap(contentOf), ...partitions.content], warnings: partitions.warnings(entries) };
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#carriers.values(), ({ writer }) => writer.close()));
  }

  /** Uses the carriers in turn, so that each node of a usual cluster can lead one. */
  #nextCarrier(kind: CarrierKind): FilledCarrier {
    const place = this.#smallLogs[kind] % defaultSettings.replicas;
    this.#smallLogs[kind] += 1;
    for (let sequence = 0; ; sequence += 1) {
      const slot = { kind, place, sequence };
      const carrier = this.#carriers.get(carrierIdOf(slot)) ?? this.#beginCarrier(newCarrier(slot, this.#with));
      if (fillOf(carrier) < 1) return carrier;
    }
  }

  #beginCarrier(log: CatalogLog): FilledCarrier {
    const settings = { ...this.#found(log), segmentBytes: carrierSegmentBytesMax };
    const carrier = { id: log.id, writer: new RestoredCarrier(settings, this.#with), logs: 0, bytes: 0 };
    this.#carriers.set(log.id, carrier);
    return carrier;
  }

  /** Gives a log its only replica. */
  #found(log: CatalogLog): Omit<RestoreSettings, keyof RestoredRecords> {
    const { nodeId: node, storageId: disk } = this.#identity;
    const replica: CatalogReplica = { log: log.id, id: newId(this.#with.random), node, state: 'wanted', disk };
    this.#entries.push({ log: { ...log, state: 'active', founders: [memberOf(replica)] }, replicas: [replica] });
    return this.#settingsOf(replica.id);
  }

  #settingsOf(replica: string): Omit<RestoreSettings, keyof RestoredRecords> {
    const { clusterId: cluster, nodeId: node } = this.#identity;
    const dir = this.#with.directory.logPath(replica);
    return { dir, storageId: replica, cluster, node, batchBytesMax: batchBytesMaxLargest };
  }
}

async function* countedIn(
  carrier: FilledCarrier,
  batches: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer, void, undefined> {
  for await (const batch of batches) {
    carrier.bytes += batch.length;
    yield batch;
  }
}

/**
 * Reads the first batches, until they exceed a size. `batches` returns them again, and the others.
 */
async function peek(
  source: AsyncIterable<Buffer>,
  bytesMax: number,
): Promise<{ readonly first: readonly Buffer[]; readonly isAll: boolean; readonly batches: AsyncIterable<Buffer> }> {
  const rest = source[Symbol.asyncIterator]();
  const first: Buffer[] = [];
  let bytes = 0;
  while (bytes <= bytesMax) {
    const { done, value } = await rest.next();
    if (done) break;
    // The source may reuse its buffer.
    first.push(Buffer.from(value));
    bytes += value.length;
  }
  const isAll = bytes <= bytesMax;
  const batches = async function* (): AsyncGenerator<Buffer, void, undefined> {
    yield* first;
    if (!isAll) yield* { [Symbol.asyncIterator]: () => rest };
  };
  return { first, isAll, batches: batches() };
}

/** Names the dead-letter logs in their sources, so that they follow a deletion. */
function withDeadLetterLinks(entries: readonly CatalogEntry[]): readonly CatalogEntry[] {
  const links = new Map<string, readonly string[]>();
  for (const { id, deadLettersOf } of entries.map(({ log }) => log)) {
    if (deadLettersOf !== undefined) links.set(deadLettersOf, [...(links.get(deadLettersOf) ?? []), id]);
  }
  return entries.map((entry) => {
    const deadLetterLogs = links.get(entry.log.id);
    return deadLetterLogs === undefined ? entry : { ...entry, log: { ...entry.log, deadLetterLogs } };
  });
}

/** Links each schedule log to the log or partitioned log that its name refers to. */
function withScheduleLinks(entries: readonly CatalogEntry[]): readonly CatalogEntry[] {
  const targets = entries.flatMap(({ log }) => (log.isCarrier ? [] : wholeOf(log)));
  const ids = new Map([[defaultLog, defaultLog], ...targets.map(({ name, id }) => [name, id] as const)]);
  return entries.map((entry) => {
    const target = scheduleTargetOf(entry.log.name);
    if (target === undefined) return entry;
    const scheduleOf = ids.get(target);
    if (scheduleOf === undefined) throw new TypeError(`expected the log "${target}" together with its schedule`);
    return { ...entry, log: { ...entry.log, scheduleOf } };
  });
}

/** A log's part of the catalog. */
function contentOf({ log, replicas }: CatalogEntry): CatalogContent {
  const fork = log.stream?.fork;
  return [
    ...(log.isCarrier ? [] : [[keys.name(log.name), Buffer.from(log.id)] as const]),
    [keys.log(log.id), encodeLog(log)],
    ...(fork === undefined ? [] : [[keys.fork(fork.source, log.id), Buffer.alloc(0)] as const]),
    ...replicas.map((replica) => [keys.replica(replica), encodeReplica(replica)] as const),
  ];
}
