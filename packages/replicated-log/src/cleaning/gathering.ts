import type { CarriedLogState, CarriedLogs } from '../carried/carried-logs.js';
import type { CarriedPart } from '../carried/carried-part.js';
import { rangeOf, seekBytes } from '../carried/part-search.js';
import { overheadBytesOf } from '../entries/carried-batch.js';
import type { LogParts } from './part-copier.js';

/*
 * The batches of a log that is written slowly are scattered over the group's log. Each place costs
 * memory, and a read. Gathering copies a run of small parts, which then become one. That writes the
 * records again, so this file chooses the runs for which it pays.
 */

export interface GatheringRequest {
  /** `memory`: the group has too many parts. `reads`: only runs that are costly to read. */
  readonly purpose: 'memory' | 'reads';
  /** Size at which the selection ends. */
  readonly bytesMax: number;
  readonly nowMs: number;
  /** Whether the records of a log expire too soon to be copied for their readers. */
  readonly isShortLived: (id: string) => boolean;
}

/** Consecutive small parts of one log. */
interface Run extends LogParts {
  /** Whether no further part can join it. */
  readonly isComplete: boolean;
}

/** A part with this share of a range is large: a search reads at most four times its size. */
const largeShare = 1 / 4;
/** Number of separate places from which on a run is gathered. */
const placesMin = { complete: 2, idle: 4, memory: 8, reads: 32 } as const;
const idleMs = 600_000;
/** A gathered part is copied again only if it grows by this factor, or becomes large. */
const growthMin = 4;
/** A run is costly if reading it takes more than this many times its size. */
const readFactorMax = 3;
/** The readers of a busier log mostly follow it, and it may soon leave the group. */
const busyBytesPerMs = 4;
/** Limits the memory and the time of a step with tiny batches. */
const batchesMax = 16_384;

/** Chooses at most one run of each log. The oldest come first, because they hold old segments. */
export function selectGathering(carried: CarriedLogs, request: GatheringRequest): LogParts[] {
  const runs: Run[] = [];
  for (const [, log] of carried) {
    const run = isCandidate(log, carried, request) ? firstDueRun(log, carried, request) : undefined;
    if (run !== undefined) runs.push(run);
  }
  runs.sort((one, other) => one.parts[0]!.firstEntry - other.parts[0]!.firstEntry);
  const selection: LogParts[] = [];
  let [bytes, batches] = [0, 0];
  for (const run of runs) {
    if (bytes >= request.bytesMax || batches >= batchesMax) break;
    selection.push(run);
    bytes += sumOf(run.parts, bytesOf);
    batches += sumOf(run.parts, batchesOf);
  }
  return selection;
}

function isCandidate(
  { id, stage, partList }: CarriedLogState,
  { totals }: CarriedLogs,
  request: GatheringRequest,
): boolean {
  if (stage !== 'open' || partList.length === 0) return false;
  if (request.purpose === 'memory') return totals.surplusOf(partList) > 0;
  const ageMs = request.nowMs - partList.at(0)!.end.appendTime;
  return partList.bytes < busyBytesPerMs * ageMs && !request.isShortLived(id);
}

function firstDueRun(
  log: CarriedLogState,
  carried: CarriedLogs,
  { purpose, nowMs }: GatheringRequest,
): Run | undefined {
  for (const run of runsOf(log, carried)) {
    const { parts, isComplete } = run;
    const isIdle = nowMs - parts.at(-1)!.end.appendTime >= idleMs;
    const wanted = isComplete ? placesMin.complete : placesMin[isIdle ? 'idle' : purpose];
    const isDue = purpose === 'memory' ? parts.length >= wanted : sumOf(parts, placesOf) >= wanted && isCostly(parts);
    if (isDue) return run;
  }
  return undefined;
}

function* runsOf(log: CarriedLogState, { writtenBytes, totals }: CarriedLogs): Generator<Run, void, undefined> {
  const largeBytes = largeShare * totals.rangeBytes;
  let parts: CarriedPart[] = [];
  let runBytes = 0;
  for (const part of log.partList) {
    // Such a part can still grow: by appends, or by the copies of the parts after it.
    if (writtenBytes - part.writtenBefore <= totals.rangeBytes) break;
    const entryBytes = part.bytes + batchesOf(part) * overheadBytesOf(log.id);
    if (entryBytes < largeBytes) parts.push(part);
    runBytes += entryBytes;
    if (runBytes < largeBytes) continue;
    if (parts.length > 0) yield { log, parts, isComplete: true };
    [parts, runBytes] = [[], 0];
  }
  while (parts[0]?.isCopied === true && growthMin * parts[0].bytes > sumOf(parts, bytesOf)) parts.shift();
  if (parts.length > 0) yield { log, parts, isComplete: false };
}

/** Copies count as one place, so that each gathering leaves fewer places, and the work ends. */
function placesOf(part: CarriedPart): number {
  const foreignEntries = entriesOf(part) - batchesOf(part);
  return part.isCopied ? 1 : Math.min(batchesOf(part), foreignEntries + 1);
}

function isCostly(parts: readonly CarriedPart[]): boolean {
  const readBytes = sumOf(parts, (part) => seekBytes + entriesOf(part) * rangeOf(part).batchBytes);
  return readBytes > readFactorMax * sumOf(parts, bytesOf);
}

function bytesOf({ bytes }: CarriedPart): number {
  return bytes;
}

function batchesOf({ base, end }: CarriedPart): number {
  return end.index - base.index;
}

function entriesOf({ firstEntry, lastEntry }: CarriedPart): number {
  return lastEntry - firstEntry + 1;
}

function sumOf(parts: readonly CarriedPart[], sizeOf: (part: CarriedPart) => number): number {
  return parts.reduce((sum, part) => sum + sizeOf(part), 0);
}
