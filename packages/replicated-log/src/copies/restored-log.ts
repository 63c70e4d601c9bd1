import type { Buffer } from 'node:buffer';
import { LogError, type LogPosition, positionAfter } from '@commitlog/log';
import { memberId } from '@commitlog/raft';
import {
  appendTimeOf,
  baseOffsetOf,
  batchBytesMaxLargest,
  canonicalBatch,
  KeptWriter,
  keepableBatches,
  nextOffsetOf,
  type Stamp,
  stampBatch,
  termOf,
} from '@commitlog/record';
import { withObjects } from '../archive/archive-changes.js';
import type { ArchivedObject, ArchiveLimits, ArchiveObjects } from '../archive/archive-types.js';
import { dueForIndex, limited, withDefaults } from '../archiving/object-limits.js';
import { encodeCarried } from '../entries/carried-batch.js';
import { encodeTrim } from '../entries/control-batches.js';
import { entryOf } from '../entries/entries.js';
import { encodeSwitch } from '../entries/switch-batch.js';
import { encodeRequest } from '../producers/log-request.js';
import { stateFrom } from '../state/derived-state.js';
import { awaitedHistory, type Switched } from '../state/history.js';
import { beginAfter, laterTerms } from '../storage/beginning.js';
import { LogStorage, type LogStorageComponents, type LogStorageSettings } from '../storage/log-storage.js';

interface MemberSettings extends Omit<LogStorageSettings, 'founders' | 'firstOffset' | 'isSnapshotDerivable'> {
  /** The node that becomes the only voter of the new group. */
  readonly node: string;
}

interface RestoredArchive {
  readonly objects: ArchiveObjects;
  readonly beforeTime: number;
  readonly signal?: AbortSignal;
  readonly limits?: ArchiveLimits;
}

/** The content of a log from a former cluster. */
export interface RestoredRecords {
  /**
   * Stamped data batches, whose offsets have gaps only with `compacted`. Their own indexes and
   * producers are ignored.
   */
  readonly batches: AsyncIterable<Buffer>;
  /**
   * The range of a compacted log with batches. `end` has the offset after the last one, and at
   * least its term and time. Such a log cannot share a group.
   */
  readonly compacted?: { readonly firstOffset: number; readonly end: Omit<LogPosition, 'index'> } | undefined;
  /**
   * The batches that were appended before this time go to new objects instead of the disk. Ignored
   * for a compacted log, and in a shared group.
   */
  readonly archive?: RestoredArchive | undefined;
  /**
   * Offset and term at which a log without batches continues. Default: such a log is not created.
   */
  readonly emptyAt?: Pick<LogPosition, 'nextOffset' | 'term'>;
  /** Whether nothing can be appended to the log. Default: false. */
  readonly isClosed?: boolean;
}

export interface RestoreSettings extends MemberSettings, RestoredRecords {}

/** Maximum size of one write, in bytes. */
const groupBytesMax = 4 * 1024 * 1024;

/**
 * Creates the directory of a member with existing records: the first member of a new group. Records
 * keep their offsets, terms and append times. Producers are not kept.
 *
 * @returns the end of the log; `undefined` if nothing was created
 * @throws LogError, BatchError for invalid batches, or a directory that contains other files;
 *   ReplicatedLogError if the bucket fails
 */
export async function restoreLog(
  { batches, compacted, archive, emptyAt, isClosed = false, ...settings }: RestoreSettings,
  components: LogStorageComponents,
): Promise<LogPosition | undefined> {
  const member = new FirstMember(settings, components);
  try {
    if (compacted !== undefined) await writeHistory(member, batches, compacted);
    else if (archive !== undefined) await writeArchived(member, batches, archive);
    else for await (const source of batches) await member.append(canonicalBatch(source), placeOf(source));
    if (member.end === undefined && emptyAt !== undefined)
      await member.begin(placeAfter({ ...emptyAt, appendTime: 0 }));
    if (member.end !== undefined && isClosed)
      await member.append(encodeRequest({ close: true }), placeAfter(member.end));
    await member.finish();
    return member.end;
  } finally {
    await member.close();
  }
}

/** Uploads the old batches. The log begins after them, as if a leader had archived them. */
async function writeArchived(
  member: FirstMember,
  batches: AsyncIterable<Buffer>,
  { objects, beforeTime, limits, signal = new AbortController().signal }: RestoredArchive,
): Promise<void> {
  const { objectBytes, indexObjects } = withDefaults(limits);
  const source = batches[Symbol.asyncIterator]();
  let next = await source.next();
  let end: LogPosition | undefined;
  const isOld = (): boolean => !next.done && appendTimeOf(next.value) < beforeTime;
  const fill = async (add: (batch: Buffer) => boolean): Promise<void> => {
    for (; isOld(); next = await source.next()) {
      const [batch, place] = [canonicalBatch(next.value), placeOf(next.value)];
      if (end !== undefined) requireFollowing(end, place);
      stampBatch(batch, { ...place, index: (end?.index ?? 1) + 1 });
      if (!add(batch)) return;
      end = positionAfter(batch);
    }
  };
  try {
    let stored: readonly ArchivedObject[] = [];
    while (isOld()) {
      const children = dueForIndex(stored, indexObjects);
      const object = children
        ? await objects.storeIndex(children, signal)
        : await objects.store((add) => fill(limited(add, objectBytes)), signal);
      stored = withObjects(stored, [object]);
    }
    if (end !== undefined) {
      await member.begin(placeAfter(end), { archive: { firstOffset: stored[0]!.firstOffset, objects: stored } });
    }
    for (; !next.done; next = await source.next()) await member.append(canonicalBatch(next.value), placeOf(next.value));
  } finally {
    await source.return?.();
  }
}

/** Only a history can have gaps. So the log begins at its end, as after a compaction. */
async function writeHistory(
  member: FirstMember,
  batches: AsyncIterable<Buffer>,
  { firstOffset, end }: NonNullable<RestoredRecords['compacted']>,
): Promise<void> {
  const boundary = await member.begin(placeAfter(end), { history: awaitedHistory(firstOffset) });
  const writer = new KeptWriter({ run: boundary.index });
  let parts = 0;
  const append = async (entry: Buffer | undefined): Promise<void> => {
    if (entry === undefined) return;
    parts += 1;
    await member.append(entry, placeAfter(boundary));
  };
  let nextOffset = 0;
  for await (const source of batches) {
    if (baseOffsetOf(source) < nextOffset) {
      const message = `expected a batch from offset ${nextOffset} on, found ${baseOffsetOf(source)}`;
      throw new LogError('not-contiguous', message);
    }
    const batch = canonicalBatch(source);
    stampBatch(batch, { ...placeOf(source), index: boundary.index });
    nextOffset = nextOffsetOf(batch);
    for (const part of keepableBatches(batch)) await append(writer.add(part));
  }
  // Readers find the end of a history by its last record.
  if (nextOffset !== end.nextOffset) {
    throw new LogError('not-contiguous', `expected batches up to offset ${end.nextOffset}, found ${nextOffset}`);
  }
  await append(writer.finish());
  await member.append(encodeSwitch({ boundary, parts, copiedFrom: firstOffset }), placeAfter(boundary));
}

/**
 * Like {@link restoreLog}, for logs that share the new group. Add one log at a time, then call
 * `finish`. Always call `close`. The first log creates the directory.
 */
export class RestoredCarrier {
  readonly #member: FirstMember;

  constructor(settings: MemberSettings, components: LogStorageComponents) {
    this.#member = new FirstMember({ ...settings, carriesLogs: true }, components);
  }

  /**
   * @returns the end of the log; `undefined` if nothing was added
   * @throws LogError, BatchError for invalid batches
   */
  async add(id: string, { batches, emptyAt, isClosed = false }: RestoredRecords): Promise<LogPosition | undefined> {
    let end: LogPosition | undefined;
    for await (const source of batches) end = await this.#carry(id, canonicalBatch(source), placeOf(source), end);
    if (end === undefined && emptyAt !== undefined) {
      // Only a batch can say where the log starts.
      const start = { ...emptyAt, index: 1, appendTime: 0 };
      end = await this.#carry(id, encodeTrim(start), placeAfter(start), start);
    }
    if (end === undefined || !isClosed) return end;
    return await this.#carry(id, encodeRequest({ close: true }), placeAfter(end), end);
  }

  finish(): Promise<void> {
    return this.#member.finish();
  }

  close(): Promise<void> {
    return this.#member.close();
  }

  async #carry(id: string, batch: Buffer, place: Place, before: LogPosition | undefined): Promise<LogPosition> {
    if (before !== undefined) requireFollowing(before, place);
    // As in a log of its own, a start after offset 0 needs an index after 0.
    stampBatch(batch, { ...place, index: (before?.index ?? 1) + 1 });
    const entry = encodeCarried({ kind: 'restoration', log: id, batch }, { batchBytesMax: batchBytesMaxLargest });
    // Later appends get the term and the time of their entries, which must not go back in any log.
    const { term = 0, appendTime = 0 } = this.#member.end ?? {};
    const latest = { term: Math.max(term, place.term), appendTime: Math.max(appendTime, place.appendTime) };
    await this.#member.append(entry, { ...latest, baseOffset: 0 });
    return positionAfter(batch);
  }
}

/** What a restored batch keeps of its position. */
type Place = Omit<Stamp, 'index'>;

/** Writes the directory of the only voter of a new group. */
class FirstMember {
  /** `undefined` until the directory is created. */
  end: LogPosition | undefined;
  readonly #settings: MemberSettings;
  readonly #with: LogStorageComponents;
  #storage: LogStorage | undefined;
  #group: Buffer[] = [];
  #groupBytes = 0;
  /** The write of the previous group. After a failure, it stays rejected. */
  #written: Promise<void> = Promise.resolve();

  constructor(settings: MemberSettings, components: LogStorageComponents) {
    this.#settings = settings;
    this.#with = components;
  }

  /**
   * Creates the directory. A producer's id is the index of a batch. So indexes begin at the present
   * time in µs, above those of any earlier group: otherwise a new producer could get the id of an
   * old one, and a program that still uses the old one could append in its name.
   */
  async begin({ term, baseOffset, appendTime }: Place, earlier?: Omit<Switched, 'start'>): Promise<LogPosition> {
    const { node, ...settings } = this.#settings;
    const index = this.#with.clock.wallMs() * 1000;
    this.end = { index, term, nextOffset: baseOffset, appendTime: Math.max(appendTime, 0) };
    this.#storage = await LogStorage.open(settings, this.#with);
    const voters = [memberId(node, this.#storage.storageId)];
    const state = { ...stateFrom(this.end), ...earlier };
    await beginAfter(this.#storage, this.end, { voters, outgoing: [], learners: [] }, state);
    return this.end;
  }

  async append(batch: Buffer, place: Place): Promise<void> {
    const { index } = this.end ?? (await this.begin(place));
    stampBatch(batch, { ...place, index: index + 1 });
    this.end = positionAfter(batch);
    this.#group.push(batch);
    this.#groupBytes += batch.length;
    if (this.#groupBytes >= groupBytesMax) await this.#startWrite();
  }

  /** Commits all batches. */
  async finish(): Promise<void> {
    if (this.end === undefined) return;
    await this.#startWrite();
    await this.#written;
    const hardState = { term: this.end.term + laterTerms, vote: null, commit: this.end.index };
    await this.#storage!.write([{ kind: 'persist', hardState, entries: [], repairs: [] }]);
  }

  async close(): Promise<void> {
    // The caller has got this error, or has stopped for another one.
    await this.#written.catch(() => {});
    await this.#storage?.close();
  }

  /** Waits only for the previous write, so that the next group is read while this one is synced. */
  async #startWrite(): Promise<void> {
    await this.#written;
    if (this.#group.length === 0) return;
    this.#written = this.#write(this.#group);
    // The next write, or `finish`, throws the error.
    this.#written.catch(() => {});
    [this.#group, this.#groupBytes] = [[], 0];
  }

  async #write(group: readonly Buffer[]): Promise<void> {
    await this.#storage!.write([{ kind: 'persist', entries: group.map(entryOf), repairs: [] }]);
    for (const batch of group) this.#storage!.state.apply(batch);
  }
}

function placeOf(batch: Buffer): Place {
  return { term: Math.max(termOf(batch), 1), baseOffset: baseOffsetOf(batch), appendTime: appendTimeOf(batch) };
}

function placeAfter({ term, nextOffset, appendTime }: Omit<LogPosition, 'index'>): Place {
  return { term, baseOffset: nextOffset, appendTime };
}

/** The group's log checks this only for its own entries. */
function requireFollowing(before: LogPosition, { term, baseOffset, appendTime }: Place): void {
  if (baseOffset === before.nextOffset && term >= before.term && appendTime >= before.appendTime) return;
  const expected = `offset ${before.nextOffset}, with at least term ${before.term} and time ${before.appendTime}`;
  const message = `expected a batch at ${expected}, found offset ${baseOffset}, term ${term} and time ${appendTime}`;
  throw new LogError('not-contiguous', message);
}
