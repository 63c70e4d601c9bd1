import type { groupsV1 } from '@commitlog/api/client';
import { records } from '@commitlog/record';
import { expect, test } from 'vitest';
import { CommitlogError } from '../../src/errors.js';
import { LetterCalls } from '../../src/group/dead-letters/letter-calls.js';

/** Writes letters of these sizes at once. The coordinator stores each at 100 plus its offset. */
async function write(sizes: readonly number[], refusalOf: (bytes: number) => Error | undefined = () => undefined) {
  const counts: number[] = [];
  const appendDeadLetters = async ({ batch, offset, furtherOffsets }: groupsV1.AppendDeadLettersRequest) => {
    counts.push([...records(Buffer.from(batch))].length);
    const refusal = refusalOf(batch.length);
    if (refusal !== undefined) throw refusal;
    return { log: 'orders.dead', baseOffset: 100n + offset!, furtherOffsets: furtherOffsets.map((at) => 100n + at) };
  };
  const calls = new LetterCalls({ group: 'billing', memberId: 'm1', logId: '1', epoch: 1 }, { appendDeadLetters });
  const outcomes = sizes.map((bytes, offset) =>
    calls.appendOnce(offset, { value: Buffer.alloc(bytes) }).catch(({ code }: CommitlogError) => code),
  );
  return { outcomes: await Promise.all(outcomes), counts };
}

test('letters share a call, and each gets its own offset', async () => {
  expect(await write([1, 1, 1])).toEqual({ outcomes: [100n, 101n, 102n], counts: [3] });
});

test('a call has a limit on letters and on bytes', async () => {
  expect((await write(Array.from({ length: 1001 }, () => 1))).counts).toEqual([1000, 1]);
  expect((await write([1, 300_000, 1, 1])).counts).toEqual([1, 1, 2]);
});

test('a letter that is refused does not fail the others of its call', async () => {
  const { outcomes } = await write([1, 2000, 1], (bytes) =>
    bytes > 2000 ? new CommitlogError('TOO_LARGE', 'too large') : undefined,
  );
  expect(outcomes).toEqual([100n, 'TOO_LARGE', 102n]);
});

test('an outage fails all letters of a call without further calls', async () => {
  const result = await write([1, 1], () => new CommitlogError('UNAVAILABLE', 'no leader', { retryable: true }));
  expect(result).toEqual({ outcomes: ['UNAVAILABLE', 'UNAVAILABLE'], counts: [2] });
});
