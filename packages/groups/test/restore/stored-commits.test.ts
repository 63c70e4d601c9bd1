import type { KeyValue } from '@commitlog/kv';
import { expect, it } from 'vitest';
import { groupsIn } from '../../src/restore/restored-groups.js';
import { commitsIn } from '../../src/restore/stored-commits.js';
import { encodeCursor, encodeGroup, firstCursor, groupKeys } from '../../src/state/group-records.js';
import { encodeId, type StoredId, transactionKeys } from '../../src/transactions/transaction-records.js';
import { ended, initialized, opened, withGroup, withOffsets } from '../../src/transactions/transaction-rules.js';

const context = { wallMs: 1000, newProducerId: () => 7 };
const init = (stored?: StoredId, subject = 'alice'): StoredId =>
  initialized(
    stored,
    { id: 'app', subject, timeoutMs: 1000 },
    stored ? { ...context, newProducerId: () => 8 } : context,
  );
const commits = [
  { log: 'moved', offset: 5, metadata: '' },
  { log: 'added', offset: 2, metadata: 'new' },
  { log: 'removed', offset: -1, metadata: '' },
];
const open = withOffsets(withGroup(opened(init(), 1000), 'billing'), 'billing', commits);
const committing = ended(open, 'commit', 1);
const committed = { ...committing, unfinished: undefined };
const entryOf = (key: string, value: Uint8Array) => ({ key, value }) as KeyValue;
const storedAs = (stored: StoredId) => commitsIn([entryOf(transactionKeys.id('app'), encodeId(stored))]);
const inLog = { id: 'app', producerId: 7, epoch: 0, number: 1, subject: 'alice', deadlineMs: 2000 };

it.each([
  ['an open transaction', open, false, 0],
  ['an aborted one', ended(open, 'abort', 1), false, 0],
  ['a commit without markers', committing, true, 1],
  ['such a commit, after another subject has taken the id', init(committing, 'bob'), true, 1],
  ['a commit that the copy of a log has missed', committed, true, 0],
  ['the commit of the next transaction', ended(opened(committed, 1000), 'commit', 2), false, 0],
  ['the commit of another producer', { ...committed, producerId: 8 }, false, 0],
])('judges %s', (_, stored, isCommitted, pending) => {
  const found = storedAs(stored);
  expect([found.isCommitted(inLog), found.pending.length]).toEqual([isCommitted, pending]);
  expect(found.isCommitted({ ...inLog, id: 'other' })).toBe(false);
});

it('gives the restored group the pending cursors of a commit', () => {
  const group = { createdMs: 1 };
  const cursor = encodeCursor({ ...firstCursor(group), cursor: 1, metadata: 'old' });
  const cursors = ['kept', 'moved', 'removed'].map((log) => entryOf(groupKeys.cursor('billing', log), cursor));
  const entries = [entryOf(groupKeys.group('billing'), encodeGroup(group)), ...cursors];
  const [restored] = groupsIn(entries, storedAs(committing).pending);
  expect(Object.fromEntries(restored!.cursors)).toEqual({ kept: 1, moved: 5, added: 2 });
  expect(Object.fromEntries(restored!.metadata!)).toEqual({ kept: 'old', added: 'new' });
});
