import { type groupsV1, partitionName, partitionsMax } from '@commitlog/api';
import { type RecordView, type ResultSource, records, resultSourceOf } from '@commitlog/record';
import { firstCursor, resultsAhead, type StoredCursor, type Subscription } from '../state/group-records.js';
import { type PortableProgress, progressBefore } from '../state/progress.js';

export interface GroupToRestore {
  readonly name: string;
  /** In ms since 1970. */
  readonly createdMs: number;
  readonly subscriptions?: readonly Subscription[] | undefined;
  /** The next offset to process in each log, by the former id of the log. */
  readonly cursors: ReadonlyMap<string, number>;
  /**
   * The epoch in which each cursor was last reset. Results of earlier epochs are to be written
   * again. A cursor without this epoch does not move to the last result of `transform`.
   */
  readonly resetEpochs?: ReadonlyMap<string, number>;
  /**
   * The name of the log with the results for each input, as the members have named it. Source
   * headers in other logs are ignored, because any producer can write one.
   */
  readonly outputs?: ReadonlyMap<string, string>;
  /** Whether the last owner of each log could take a replay for this group alone. */
  readonly takesReplays?: ReadonlyMap<string, boolean>;
  /** Where the unfinished replays end, by the former id of each dead-letter log. */
  readonly replayEnds?: ReadonlyMap<string, number>;
  /** Whether the group got the records of each log again, after a reset. */
  readonly repeats?: ReadonlyMap<string, boolean>;
  /** The ranges of letters that are no longer pending, by the former id of each dead-letter log. */
  readonly supersededLetters?: ReadonlyMap<string, readonly (readonly [first: number, next: number])[]>;
  /**
   * For each input, the offsets that an earlier restore has found, by partition. Their results name
   * an id that the input no longer has.
   */
  readonly restoredResults?: ReadonlyMap<string, Readonly<Record<number, number>>>;
  /** What Kafka clients have committed together with each cursor. */
  readonly metadata?: ReadonlyMap<string, string>;
  /** Which records after each cursor are finished, or wait for a retry. */
  readonly progress?: ReadonlyMap<string, PortableProgress>;
  /** Only Kafka clients have used the group. Its idle time begins again with the restore. */
  readonly expires?: boolean | undefined;
  /** Names and patterns of the paused logs. */
  readonly paused?: readonly string[] | undefined;
}

/** A log that may have results of `transform`. */
interface Output {
  readonly name: string;
  readonly mayLackResults?: boolean | undefined;
}

/** A restored log that groups may read. */
export interface Input {
  readonly name: string;
  readonly nextOffset: number;
}

interface LastResult extends ResultSource {
  readonly output: Output;
}

/** The last results for one input, keyed as `restoredResults`. A plain output has `undefined`. */
type LastResults = Map<string | undefined, LastResult>;

/** Where a group continues. */
type Place = Pick<StoredCursor, 'restoredResults'> & { readonly cursor: number | undefined };

/** A false source header in an output must not use up the epochs of a cursor. */
const epochsAheadMax = 1_000_000;

/**
 * Decides where consumer groups continue after a restore. A stored cursor is older than the results
 * of `transform`. A running cluster finds the last result through the group's producer, but a
 * restore keeps no producers. So each cursor moves to the last result that was restored.
 *
 * The partitions of an output were copied at different moments. There the cursor stays, and notes
 * how far each partition is ahead of it.
 */
export class RestoredCursors {
  /** Where a group does not continue with exactly one result for each record. */
  readonly warnings: string[] = [];
  readonly #groups: ReadonlyMap<string, GroupToRestore>;
  /** By the name of the group, then by the former id of the input log. */
  readonly #lastResults: ReadonlyMap<string, Map<string, LastResults>>;
  /** The lowest cursor of all groups, by the former id of the log. */
  readonly #lowest: Map<string, number> = new Map();
  /** The names of logs with results that no cursor can move to. */
  readonly #repeated: Set<string> = new Set();
  /** The results that an earlier restore has found, until they are found again. */
  readonly #unseen: Set<string> = new Set();

  constructor(groups: readonly GroupToRestore[]) {
    this.#groups = new Map(groups.map((group) => [group.name, group]));
    this.#lastResults = new Map(groups.map(({ name }) => [name, new Map()]));
    for (const { cursors } of groups) {
      for (const [log, cursor] of cursors) this.#lowest.set(log, Math.min(cursor, this.#lowest.get(log) ?? cursor));
    }
    for (const group of groups) {
      for (const log of group.restoredResults?.keys() ?? []) {
        for (const { key } of earlierResults(group, log)) this.#unseen.add(key);
      }
    }
  }

  /** Passes on the batches of a log, and notes the results in them. */
  async *observe(output: Output, batches: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, undefined> {
    for await (const batch of batches) {
      if (this.#lastResults.size > 0) this.#note(output, batch);
      yield batch;
    }
  }

  /**
   * Call this after all logs were observed.
   *
   * @param inputs the restored logs, by their former ids
   * @returns the cursors of a group, by the same ids. None is beyond the end of its log
   */
  of(group: GroupToRestore, inputs: ReadonlyMap<string, Input>, nowMs: number): ReadonlyMap<string, StoredCursor> {
    const results = this.#lastResults.get(group.name)!;
    const first = firstCursor({ createdMs: nowMs });
    const cursors = new Map<string, StoredCursor>();
    for (const log of new Set([...group.cursors.keys(), ...results.keys()])) {
      const [input, last] = [inputs.get(log), results.get(log)];
      if (input === undefined) continue;
      const { cursor, restoredResults }: Place =
        last === undefined ? { cursor: group.cursors.get(log) } : this.#placeAfter(last, group, input);
      if (cursor === undefined) continue;
      const ahead: Record<string, number> = { ...restoredResults };
      for (const { key, share, offset } of earlierResults(group, log)) {
        if (!this.#unseen.has(key)) ahead[share] = Math.max(Math.min(offset, input.nextOffset), ahead[share] ?? 0);
      }
      // If results name no count, the owner infers it from the highest of their partitions.
      const shares = [...(last?.keys() ?? []), ...Object.keys(group.restoredResults?.get(log) ?? {})];
      const highest = Math.max(...shares.map(Number).filter(Number.isInteger));
      if (highest > 0 && Object.keys(ahead).length > 0) ahead[highest] ??= 0;
      // `default` keeps its id. Its former results must not count in the next restore.
      const laterEpochs = [...(last?.values() ?? [])].map((result) => result.epoch + 1);
      const epoch = Math.min(Math.max(first.epoch, ...laterEpochs), first.epoch + epochsAheadMax);
      const outputLog = group.outputs?.get(log);
      const takesReplays = group.takesReplays?.get(log);
      const start = { epoch, cursor: Math.min(cursor, input.nextOffset) };
      // Only the restored results say what a transform has finished.
      const progress = outputLog === undefined && last === undefined ? group.progress?.get(log) : undefined;
      cursors.set(log, {
        ...first,
        ...(Object.keys(ahead).length > 0 && { restoredResults: ahead }),
        outputLog,
        takesReplays,
        metadata: group.metadata?.get(log),
        ...start,
        resetEpoch: epoch,
        ...(progress && { progress: progressBefore(input.nextOffset, progress, start) }),
      });
    }
    return cursors;
  }

  #note(output: Output, batch: Buffer): void {
    let last: RecordView | undefined;
    for (const record of records(batch)) last = record;
    const source = resultSourceOf(last?.headers ?? []);
    if (source === undefined) return;
    const { logId, nextOffset, epoch, writer } = source;
    if (writer === undefined && nextOffset > (this.#lowest.get(logId) ?? nextOffset)) this.#warnOfRepetition(output);
    if (writer?.log !== output.name) return;
    this.#unseen.delete(resultKey(writer.group, output.name, nextOffset));
    const expected = this.#groups.get(writer.group)?.outputs?.get(logId);
    const isPlain = expected === undefined || expected === output.name;
    const share = isPlain ? undefined : source.step && shareIn(expected, output.name, source.step.count);
    if (!isPlain && share === undefined) return;
    const results = this.#lastResults.get(writer.group);
    const ofInput: LastResults = results?.get(logId) ?? new Map();
    const known = ofInput.get(share);
    const isLater = known === undefined || (epoch - known.epoch || nextOffset - known.nextOffset) > 0;
    if (isLater) results?.set(logId, ofInput.set(share, { ...source, output }));
  }

  #placeAfter(last: LastResults, group: GroupToRestore, input: Input): Place {
    const plain = last.get(undefined);
    if (plain !== undefined) return { cursor: this.#cursorAfter(plain, group, input) };
    const { logId } = [...last.values()][0]!;
    const stored = group.cursors.get(logId);
    if (stored === undefined) {
      this.warnings.push(
        `the group "${group.name}" continues at the start of "${input.name}", because it began during the backup: reset it if it had begun elsewhere`,
      );
    }
    // Where the group would continue if each partition were its only output.
    const places = [...last].map(([share, result]) => {
      return [share, Math.min(this.#cursorAfter(result, group, input) ?? 0, input.nextOffset)] as const;
    });
    const cursor = Math.min(stored ?? 0, ...endsOf(places).values());
    const ahead = places.filter(([, offset]) => offset > cursor);
    return { cursor, ...(ahead.length > 0 && { restoredResults: Object.fromEntries(ahead) }) };
  }

  #cursorAfter(
    { logId, nextOffset, epoch, output }: LastResult,
    group: GroupToRestore,
    input: Input,
  ): number | undefined {
    const stored = group.cursors.get(logId);
    const lastReset = stored === undefined ? firstCursor(group).resetEpoch : group.resetEpochs?.get(logId);
    // Without a known output, the header may be false.
    const resetEpoch = group.outputs?.has(logId) ? lastReset : undefined;
    if (resetEpoch === undefined && nextOffset > (stored ?? 0)) this.#warnOfRepetition(output);
    if (stored !== undefined && epoch < (resetEpoch ?? 0) && stored < Math.min(nextOffset, input.nextOffset)) {
      this.warnings.push(
        `the log "${output.name}" gets results for the offsets ${stored} to ${nextOffset - 1} of "${input.name}" again: the group "${group.name}" was reset, or its input was recovered`,
      );
    }
    if (resetEpoch === undefined || epoch < resetEpoch) return stored;
    if (nextOffset > input.nextOffset) {
      this.warnings.push(
        `the log "${output.name}" has results for the offsets ${input.nextOffset} to ${nextOffset - 1} of "${input.name}", which are lost`,
      );
    }
    if (stored === undefined || stored <= nextOffset) return nextOffset;
    // The records in between have no results, or their results are lost.
    return output.mayLackResults ? nextOffset : stored;
  }

  #warnOfRepetition({ name }: Output): void {
    if (this.#repeated.has(name)) return;
    this.#repeated.add(name);
    this.warnings.push(
      `the log "${name}" may get some results of a transform twice: they come from an earlier release, are newer than the stored group, or the backup lacks dead letters`,
    );
  }
}

/** The restored results of a cursor, for its owner. */
export function reportedResults(stored: StoredCursor): Pick<groupsV1.AssignedLog, 'restoredResults'> | undefined {
  const ahead = resultsAhead(stored);
  if (ahead === undefined) return undefined;
  const entries = Object.entries(ahead);
  const ends = endsOf(entries);
  const nextOffsets = Array.from({ length: Math.max(...ends.keys()) + 1 }, (_, at) => BigInt(ends.get(at) ?? 0));
  const shares = entries.map(([share, offset]) => ({ ...parseShare(share), nextOffset: BigInt(offset) }));
  const hasGrown = shares.some(({ count }) => count !== undefined);
  return { restoredResults: { nextOffsets, ...(hasGrown && { grown: { shares } }) } };
}

/** The highest offset of each partition, at any count. */
function endsOf(
  shares: readonly (readonly [share: string | undefined, offset: number])[],
): ReadonlyMap<number, number> {
  const ascending = shares.toSorted(([, one], [, other]) => one - other);
  return new Map(ascending.map(([share, offset]) => [parseShare(share!).partition, offset]));
}

function earlierResults(
  { name, outputs, restoredResults }: GroupToRestore,
  log: string,
): { readonly key: string; readonly share: string; readonly offset: number }[] {
  return Object.entries<number>(restoredResults?.get(log) ?? {}).map(([share, offset]) => {
    const output = partitionName(outputs?.get(log) ?? '', parseShare(share).partition);
    return { key: resultKey(name, output, offset), share, offset };
  });
}

function resultKey(group: string, output: string, nextOffset: number): string {
  return `${group} ${output} ${nextOffset}`;
}

/** The key in `restoredResults`; `undefined` if the log is no partition, or the count is false. */
function shareIn(partitioned: string, log: string, count: number | undefined): string | undefined {
  const partition = Number(log.slice(partitioned.length + 1)) >>> 0;
  if (Math.max(partition + 1, count ?? 0) > partitionsMax || log !== partitionName(partitioned, partition))
    return undefined;
  return count === undefined ? `${partition}` : `${partition}/${count}`;
}

function parseShare(share: string): Pick<groupsV1.ResultShare, 'partition' | 'count'> {
  const [partition, count] = share.split('/').map(Number);
  return { partition: partition!, count };
}
