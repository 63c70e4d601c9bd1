import { Buffer } from 'node:buffer';
import type { Log } from '@commitlog/log';
import type { Index, RaftGroup } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import type { CarriedLogState, CarriedLogs } from '../carried/carried-logs.js';
import type { CarriedPart } from '../carried/carried-part.js';
import { PartSearch, placedBatch, rangeOf, visitEntries } from '../carried/part-search.js';
import type { BatchFormat } from '../entries/batch-format.js';
import { outcomeError } from '../errors.js';

export interface PartCopierComponents {
  /** The log of the group. */
  readonly log: Pick<Log, 'slices'>;
  readonly carried: CarriedLogs;
  readonly group: Pick<RaftGroup, 'proposeAll'>;
  readonly format: BatchFormat;
}

/** Some parts of one log, in its order. */
export interface LogParts {
  readonly log: CarriedLogState;
  readonly parts: readonly CarriedPart[];
}

/** An entry that repeats a batch. */
interface Copy {
  readonly log: CarriedLogState;
  /** The index of the batch in its log. */
  readonly index: Index;
  readonly entry: Buffer;
}

/** Appends wait behind a proposal, so it ends with the log that reaches one of these limits. */
const proposalMax = { bytes: 512 * 1024, entries: 1024 } as const;

/**
 * Copies parts to the end of the group's log, on its leader. It reads them into memory in one pass,
 * and proposes them log by log, so that each member merges the copies of a log into one part.
 *
 * @param selection has each log once, with at least one part
 * @returns the size of the copies, once they are committed
 * @throws LogError if an entry cannot be read; ReplicatedLogError if a copy is not committed
 */
export async function copyParts(selection: readonly LogParts[], components: PartCopierComponents): Promise<number> {
  const copies = await readCopies(selection, components);
  const { carried, group } = components;
  let copiedBytes = await commit(paddingFor(selection, components), group);
  while (copies.length > 0) {
    // A batch that was removed meanwhile must not return to the disks.
    const entries = copies
      .splice(0, proposalLength(copies))
      .filter(({ log, index }) => carried.has(log.id) && carried.of(log.id) === log && log.partOf(index) !== undefined)
      .map(({ entry }) => entry);
    copiedBytes += await commit(entries, group);
  }
  return copiedBytes;
}

/**
 * What the group must write before these parts can move. If a log was trimmed inside copies that
 * can still grow, all releases would add the new copies to the trimmed ones, and keep those too.
 */
export function paddingBytesFor(selection: readonly LogParts[], { writtenBytes, totals }: CarriedLogs): number {
  return selection.reduce((most, { log, parts }) => {
    const { isCopied, base, writtenBefore } = parts[0]!;
    const isTrimmed = isCopied && log.partOf(base.index + 1) === undefined;
    return isTrimmed ? Math.max(most, writtenBefore + totals.rangeBytes + 1 - writtenBytes) : most;
  }, 0);
}

/** Copies of an unstamped batch, which is in no log, so that members ignore them. */
function paddingFor(selection: readonly LogParts[], { carried, format }: PartCopierComponents): Buffer[] {
  const pieceBytes = Math.ceil(carried.totals.rangeBytes / 16);
  return Array.from({ length: Math.ceil(paddingBytesFor(selection, carried) / pieceBytes) }, () =>
    format.carry({
      kind: 'copy',
      log: selection[0]!.log.id,
      batch: encodeBatch([{ value: Buffer.alloc(pieceBytes) }]),
    }),
  );
}

async function readCopies(
  selection: readonly LogParts[],
  { log: groupLog, format }: PartCopierComponents,
): Promise<Copy[]> {
  const byLog = new Map<
    string,
    { readonly log: CarriedLogState; readonly searches: PartSearch[]; readonly copies: Copy[] }
  >();
  for (const { log, parts } of selection) {
    byLog.set(log.id, { log, searches: parts.map((part) => new PartSearch(part)), copies: [] });
  }
  await visitEntries(groupLog, { ranges: selection.flatMap(({ parts }) => parts.map(rangeOf)) }, (each) => {
    const found = byLog.get(each.record.log);
    if (found === undefined) return;
    const { log, searches, copies } = found;
    // At most one part contains the batch, but each must see all entries.
    for (const search of searches) {
      const place = search.next(each);
      if (place === undefined || log.partOf(place.index) === undefined) continue;
      const entry = format.carry({ kind: 'copy', log: log.id, batch: placedBatch(each, place) });
      copies.push({ log, index: place.index, entry });
    }
  });
  return [...byLog.values()].flatMap(({ copies }) => copies.sort((one, other) => one.index - other.index));
}

/** The number of copies in the next proposal. It divides those of one log only if they are many. */
function proposalLength(copies: readonly Copy[]): number {
  let bytes = 0;
  for (const [at, { log, entry }] of copies.entries()) {
    const isFull = bytes >= proposalMax.bytes || at >= proposalMax.entries;
    if (isFull && (log !== copies[at - 1]!.log || bytes >= 2 * proposalMax.bytes)) return at;
    bytes += entry.length;
  }
  return copies.length;
}

async function commit(entries: readonly Buffer[], group: PartCopierComponents['group']): Promise<number> {
  for (const outcome of await Promise.all(group.proposeAll(entries).map((placed) => placed.outcome))) {
    if (outcome.kind !== 'committed') throw outcomeError(outcome);
  }
  return entries.reduce((sum, { length }) => sum + length, 0);
}
