import { expect, it } from 'vitest';
import { settled } from '../../src/offline/stored-logs.js';
import type { CatalogLog, PartitionedLog } from '../../src/records/catalog-types.js';

const settings = { replicas: 3, retention: {} } as const;
const whole: PartitionedLog = { id: 'w', name: 'a', count: 2, hash: 'murmur2', settings, createdMs: 1 };
const partition = { of: 'w', index: 1, count: 2, hash: 'murmur2' } as const;
const plain: CatalogLog = { id: 'p', group: 'g', name: 'a/1', settings, createdMs: 1, state: 'active', carrier: 'c' };
const member = { ...plain, partition };
const deleted = { ...plain, state: 'deleted', partition: { ...partition, isDeletedWithAll: true } } as const;

it.each([
  ['create', {}, [], { name: 'a/1', state: 'created', partition }],
  ['adopt', {}, [plain], member],
  ['change', { settings: { ...settings, replicas: 5 } }, [member], { settings: { replicas: 5 } }],
  ['delete', { deletedMs: 2 }, [member], { stream: { forksOnlyMs: 2 } }],
  ['undelete', { deletedMs: 2, name: 'b' }, [deleted], { name: 'b/1', state: 'active' }],
] as const)('completes an interrupted %s', (kind, change, stored, expected) => {
  const task = { kind, next: 1, changed: ['replicas'], formerName: 'a' } as const;
  const { logs, partitioned } = settled(stored, [{ log: { ...whole, ...change }, task }]);
  expect([...logs.values()]).toMatchObject([expected]);
  expect(partitioned.has('w')).toBe(kind !== 'delete');
});

it.each([
  ['change', { settings: { ...settings, replicas: 5 } }, 'active', { settings: { replicas: 5 } }],
  ['delete', { deletedMs: 2 }, 'active', { stream: { forksOnlyMs: 2 } }],
  ['undelete', { deletedMs: 2, name: 'b' }, 'deleted', { name: 'b..schedule', state: 'active' }],
] as const)('completes an interrupted %s for the schedule', (kind, change, state, expected) => {
  const task = { kind, next: 0, changed: ['replicas'], formerName: 'a' } as const;
  const schedule = { ...plain, name: 'a..schedule', scheduleOf: 'w', state };
  expect(settled([schedule], [{ log: { ...whole, ...change }, task }]).logs.get('p')).toMatchObject(expected);
});

it('ends a restore whose last step was interrupted', () => {
  const restore = { source: 'one', logCount: 2, endOffset: 1, isClosed: false };
  const record = { log: { ...whole, deletedMs: 2, restore }, task: { kind: 'undelete', next: 1 } } as const;
  const { logs, partitioned } = settled([{ ...deleted, restore }], [record]);
  expect([logs.get('p')!.restore, partitioned.get('w')!.restore]).toEqual([undefined, undefined]);
});
