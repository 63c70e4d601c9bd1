import type { Buffer } from 'node:buffer';
import type { Log } from '@commitlog/log';
import type { Index } from '@commitlog/raft';
import { batchTypes, typeOf } from '@commitlog/record';
import { decodeCarried } from '../entries/carried-batch.js';
import type { CarriedLogState } from './carried-logs.js';
import type { CarriedBatch, CarriedPart } from './carried-part.js';
import { ownerTagOf } from './entry-owners.js';
import { type CarriedEntry, PartSearch } from './part-search.js';

export interface PartReadComponents {
  readonly carried: CarriedLogState;
  /** Contains the entries with the batches. */
  readonly groupLog: Pick<Log, 'readEach'>;
}

/** The batches that a reader wants of a part. */
export interface PartRequest {
  readonly part: CarriedPart;
  /** Default: all, which are searched in the part's range. */
  readonly places?: readonly CarriedBatch[] | undefined;
}

/** A batch, and the entry with its bytes. */
export interface FoundBatch {
  readonly place: CarriedBatch;
  readonly found: CarriedEntry;
}

/**
 * Reads batches of several parts with one request to the group's log, because a log that is
 * written slowly has only a few in each part.
 *
 * @throws LogError as `Log.readEach` does
 */
export async function readParts(
  requests: readonly PartRequest[],
  components: PartReadComponents,
): Promise<FoundBatch[]> {
  const { carried, groupLog } = components;
  const { owners } = carried.partList;
  const wanted: Index[][] = [];
  for (const { part, places } of requests) {
    // Where most entries are the log's own, as in copies, it is faster to just read them all.
    const hasForeign = places === undefined && owners.unknownIn(part).length > 2 * (part.end.index - part.base.index);
    if (hasForeign) await learnOwners(part, components);
    wanted.push(places?.map(({ entry }) => entry) ?? owners.candidates(part, carried.ownerTag));
  }
  const entries = await groupLog.readEach(wanted.flat());
  let at = 0;
  return requests.flatMap(({ part, places }, number) => {
    const own = entries.slice(at, at + wanted[number]!.length);
    at += own.length;
    if (places === undefined) return search(part, own, carried);
    return own.map((entry, each) => ({ place: places[each]!, found: { entry, record: decodeCarried(entry) } }));
  });
}

function learnOwners(part: CarriedPart, { carried, groupLog }: PartReadComponents): Promise<void> {
  const { owners } = carried.partList;
  return owners.inTurn(async () => {
    const indexes = owners.unknownIn(part);
    for (const [at, entry] of (await groupLog.readEach(indexes)).entries()) {
      owners.note(
        indexes[at]!,
        typeOf(entry) === batchTypes.carried ? ownerTagOf(decodeCarried(entry).log) : undefined,
      );
    }
  });
}

/** @param entries at least all of the log's entries in the range of the part */
function search(part: CarriedPart, entries: readonly Buffer[], carried: CarriedLogState): FoundBatch[] {
  const searched = new PartSearch(part);
  const batches: FoundBatch[] = [];
  for (const entry of entries) {
    if (typeOf(entry) !== batchTypes.carried) continue;
    const found = { entry, record: decodeCarried(entry) };
    const place = found.record.log === carried.id ? searched.next(found) : undefined;
    if (place !== undefined) batches.push({ place, found });
  }
  if (!searched.isDone) {
    const range = `${part.firstEntry} to ${part.lastEntry}`;
    throw new Error(`the entries ${range} do not contain all batches of the log "${carried.id}" there`);
  }
  const places = batches.map(({ place }) => place);
  carried.remember(part, places);
  return batches;
}
