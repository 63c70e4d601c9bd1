import type { KeyValue } from '@commitlog/kv';
import { encodeCursor, encodeGroup, groupKeys, isRepeating, type StoredCursor } from '../state/group-records.js';
import type { GroupOffsets } from '../transactions/transaction-records.js';
import { GroupScan, type ScannedGroup } from './group-scan.js';
import { restoredEpochContent } from './log-epochs.js';
import { type GroupToRestore, type Input, RestoredCursors } from './restored-cursors.js';
import { RestoredLetters } from './restored-letters.js';

/** `id` and `source` are ids in the former cluster. Only a log with dead letters has a source. */
type RestoredInput = Input & { readonly id: string; readonly newId: string; readonly source?: string | undefined };

/** Writes the consumer groups of a restore. */
export class RestoredGroups {
  readonly cursors: RestoredCursors;
  readonly #groups: readonly GroupToRestore[];
  readonly #letters: RestoredLetters;
  readonly #inputs: Map<string, RestoredInput> = new Map();

  constructor(groups: readonly GroupToRestore[]) {
    this.cursors = new RestoredCursors(groups);
    this.#groups = groups;
    this.#letters = new RestoredLetters(groups);
  }

  add(log: RestoredInput): void {
    this.#inputs.set(log.id, log);
    if (log.source !== undefined) this.#letters.add({ ...log, source: log.source });
  }

  /** The keys for the new store. Call this after all logs were added. */
  *content(nowMs: number): Generator<readonly [key: string, value: Uint8Array], void, undefined> {
    const ends = Array.from(this.#inputs.values(), ({ newId, nextOffset }) => [newId, nextOffset] as const);
    yield* restoredEpochContent(ends, nowMs);
    for (const group of this.#groups) {
      const { name, createdMs, subscriptions, expires, paused } = group;
      const record = { createdMs, subscriptions, paused, isRestored: true, ...(expires && { kafkaUsedMs: nowMs }) };
      yield [groupKeys.group(name), encodeGroup(record)];
      for (const [log, cursor] of this.cursors.of(group, this.#inputs, nowMs)) {
        const { newId, nextOffset } = this.#inputs.get(log)!;
        yield [groupKeys.cursor(name, newId), encodeCursor({ ...cursor, ...this.#letters.of(group, log, nextOffset) })];
      }
    }
  }
}

/**
 * The groups among the keys of a stopped node's store.
 *
 * @param pending the cursors of committed transactions, which replace the stored ones
 */
export function groupsIn(
  entries: readonly KeyValue[],
  pending: readonly GroupOffsets[] = [],
): readonly GroupToRestore[] {
  const scan = new GroupScan();
  for (const entry of entries) if (entry.key.startsWith(groupKeys.prefix)) scan.add(entry);
  scan.apply(pending);
  return Array.from(scan.groups.values(), groupToRestore);
}

function groupToRestore({ name, record, cursors }: ScannedGroup): GroupToRestore {
  const byLog = <T>(field: (stored: StoredCursor) => T | undefined): Map<string, T> =>
    new Map(
      cursors.entries().flatMap(([log, stored]) => {
        const value = field(stored);
        return value === undefined ? [] : [[log, value] as const];
      }),
    );
  return {
    name,
    createdMs: record.createdMs,
    subscriptions: record.subscriptions,
    paused: record.paused,
    expires: record.kafkaUsedMs !== undefined,
    cursors: byLog(({ cursor }) => cursor),
    metadata: byLog(({ metadata }) => metadata || undefined),
    resetEpochs: byLog(({ resetEpoch }) => resetEpoch),
    outputs: byLog(({ outputLog }) => outputLog),
    takesReplays: byLog(({ takesReplays }) => takesReplays || undefined),
    replayEnds: new Map(cursors.values().flatMap(({ replayEnds = {} }) => Object.entries(replayEnds))),
    repeats: byLog((stored) => isRepeating(stored) || undefined),
    restoredResults: byLog(({ restoredResults }) => restoredResults),
  };
}
