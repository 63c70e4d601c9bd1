import type { KeyValue } from '@commitlog/kv';
import type { Group } from '../state/group.js';
import { CursorScan, decodeGroup, firstCursor, parseGroupKey, type StoredCursor } from '../state/group-records.js';
import type { GroupOffsets } from '../transactions/transaction-records.js';

/** A group with its cursors, by the ids of their logs. */
export type ScannedGroup = Pick<Group, 'name' | 'record' | 'createRevision'> & {
  readonly cursors: Map<string, StoredCursor>;
};

/** Finds the groups in a store that no coordinator writes to: a copy, or that of a stopped node. */
export class GroupScan {
  readonly groups: Map<string, ScannedGroup> = new Map();
  readonly #cursors: CursorScan = new CursorScan();

  /** Takes the keys of all groups in order, so that a group comes before its cursors. */
  add(entry: KeyValue): void {
    const { kind, group: name } = parseGroupKey(entry.key);
    if (kind === 'group') {
      const { createRevision } = entry;
      this.groups.set(name, { name, record: decodeGroup(entry), createRevision, cursors: new Map() });
    }
    const found = this.#cursors.next(entry);
    if (found !== undefined) this.groups.get(name)?.cursors.set(found.log, found.stored);
  }

  /** Moves the cursors that committed transactions have not moved yet. */
  apply(pending: readonly GroupOffsets[]): void {
    for (const { name, commits } of pending) {
      const group = this.groups.get(name);
      if (group !== undefined) for (const commit of commits) moveCursor(group, commit);
    }
  }
}

function moveCursor(
  { record, cursors }: ScannedGroup,
  { log, offset, metadata }: GroupOffsets['commits'][number],
): void {
  // Kafka's clients commit -1 to remove a cursor.
  if (offset < 0) return void cursors.delete(log);
  cursors.set(log, {
    ...(cursors.get(log) ?? firstCursor(record)),
    cursor: offset,
    metadata: metadata || undefined,
    progress: undefined,
    shares: undefined,
  });
}
