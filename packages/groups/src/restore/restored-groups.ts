import type { KeyValue } from '@commitlog/kv';
import {
  CursorScan,
  decodeGroup,
  encodeCursor,
  encodeGroup,
  groupKeys,
  isRepeating,
  parseGroupKey,
} from '../state/group-records.js';
import type { GroupOffsets } from '../transactions/transaction-records.js';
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
      const { name, createdMs, subscriptions, expires } = group;
      const record = { createdMs, subscriptions, isRestored: true, ...(expires && { kafkaUsedMs: nowMs }) };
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
  type ByLog = Record<'cursors' | 'resetEpochs' | 'replayEnds', Map<string, number>> & {
    outputs: Map<string, string>;
    metadata: Map<string, string>;
    takesReplays: Map<string, boolean>;
    repeats: Map<string, boolean>;
    restoredResults: Map<string, Readonly<Record<number, number>>>;
  };
  const groups = new Map<string, GroupToRestore & ByLog>();
  // The key of a group comes before those of its cursors.
  const scan = new CursorScan();
  for (const entry of entries.filter(({ key }) => key.startsWith(groupKeys.prefix))) {
    const { kind, group: name } = parseGroupKey(entry.key);
    if (kind === 'group') {
      const { createdMs, subscriptions, kafkaUsedMs } = decodeGroup(entry);
      groups.set(name, {
        name,
        createdMs,
        subscriptions,
        expires: kafkaUsedMs !== undefined,
        metadata: new Map(),
        cursors: new Map(),
        resetEpochs: new Map(),
        outputs: new Map(),
        takesReplays: new Map(),
        replayEnds: new Map(),
        repeats: new Map(),
        restoredResults: new Map(),
      });
    }
    const found = scan.next(entry);
    if (found === undefined) continue;
    groups.get(name)?.cursors.set(found.log, found.stored.cursor);
    groups.get(name)?.resetEpochs.set(found.log, found.stored.resetEpoch);
    if (isRepeating(found.stored)) groups.get(name)?.repeats.set(found.log, true);
    if (found.stored.metadata) groups.get(name)?.metadata.set(found.log, found.stored.metadata);
    if (found.stored.takesReplays) groups.get(name)?.takesReplays.set(found.log, true);
    for (const [log, end] of Object.entries(found.stored.replayEnds ?? {})) groups.get(name)?.replayEnds.set(log, end);
    if (found.stored.restoredResults) groups.get(name)?.restoredResults.set(found.log, found.stored.restoredResults);
    if (found.stored.outputLog !== undefined) groups.get(name)?.outputs.set(found.log, found.stored.outputLog);
  }
  for (const { name, commits } of pending) {
    const group = groups.get(name);
    for (const { log, offset, metadata } of commits) {
      group?.cursors.delete(log);
      group?.metadata.delete(log);
      // Kafka's clients commit -1 to remove a cursor.
      if (offset < 0) continue;
      group?.cursors.set(log, offset);
      if (metadata !== '') group?.metadata.set(log, metadata);
    }
  }
  return [...groups.values()];
}
