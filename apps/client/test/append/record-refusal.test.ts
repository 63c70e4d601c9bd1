import { ApiError } from '@commitlog/api/client';
import { expect, test } from 'vitest';
import { tombstoneOf } from '../../src/public/record.js';
import { openSender, outcomeOf } from './scripted-transport.js';

const english = 'log "orders" takes only JSON, because it has the type application/json: unexpected token';

test.each([
  { by: 'its metadata', message: 'any text', marks: { problem: 'not-json' }, isJson: true },
  { by: 'the message of an earlier release', message: english, marks: {}, isJson: true },
  { by: 'another problem', message: english, marks: { problem: 'other' }, isJson: false },
  { by: 'another message', message: 'any text', marks: {}, isJson: false },
])('a refusal with $by spares the valid JSON of its batch: $isJson', async ({ message, marks, isJson }) => {
  const { sender, transport, clock, opened } = openSender();
  const outcomes = ['{', '{}'].map((value) => outcomeOf(sender.append({ value: Buffer.from(value) })));
  await clock.pass(0);
  opened();
  sender.answered(new ApiError('INVALID_REQUEST', message, { metadata: { field: 'batch', ...marks } }));
  await clock.pass(500);
  if (transport.opens > 1) opened();
  const refused = { code: 'INVALID_ARGUMENT', outcome: 'not-applied' };
  expect(outcomes).toEqual([refused, isJson ? {} : refused]);
  expect(transport.sent.slice(1).flatMap(({ values }) => values)).toEqual(isJson ? ['{}'] : []);
});

test('a refusal by a compacted log spares the records of its batch that have a key', async () => {
  const { sender, transport, clock, opened } = openSender();
  const inputs = [{ value: Buffer.from('a') }, { value: Buffer.from('b'), key: Buffer.alloc(0) }];
  const outcomes = inputs.map((input) => outcomeOf(sender.append(input)));
  await clock.pass(0);
  opened();
  sender.answered(new ApiError('INVALID_REQUEST', 'any text', { metadata: { field: 'batch', problem: 'no-key' } }));
  await clock.pass(500);
  opened();
  expect(outcomes).toEqual([{ code: 'INVALID_ARGUMENT', outcome: 'not-applied' }, {}]);
  expect(transport.sent.slice(1).flatMap(({ values }) => values)).toEqual(['b']);
});

test.each([
  { other: '{', refusedAt: 1 },
  { other: '{}', refusedAt: 0 },
])('a JSON log refuses a tombstone only if $other is not the cause', async ({ other, refusedAt }) => {
  const { sender, clock, opened } = openSender();
  const inputs = [tombstoneOf({ key: 'a' }, 0), { value: Buffer.from(other), time: 0 }];
  const outcomes = inputs.map((input) => outcomeOf(sender.append(input)));
  await clock.pass(0);
  opened();
  sender.answered(new ApiError('INVALID_REQUEST', english, { metadata: { field: 'batch', problem: 'not-json' } }));
  await clock.pass(500);
  expect([outcomes[refusedAt], outcomes[1 - refusedAt]]).toEqual([
    { code: 'INVALID_ARGUMENT', outcome: 'not-applied' },
    {},
  ]);
});
