import { ApiError } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import { encodeBatch, records, stampBatch } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { DeadLetters } from '../../src/dead-letters/dead-letters.js';
import { TestGroups } from '../groups.js';

/** A group with six dead letters. Each append to their source takes 1 s. */
async function withLetters() {
  const groups = await TestGroups.open(['orders/0']);
  const { system, coordinator } = groups;
  const { catalog, clock, random, store } = system;
  await system.result(catalog.find('orders/0').then((found) => catalog.openDeadLetters(found!.log.id)));
  const bounds = { start: 0, end: 6 };
  groups.logs.set('orders/0.dead', bounds);
  const member = groups.member({ takesReplays: true });
  await member.sync();
  await member.leave();
  const appended: Buffer[] = [];
  const after = { append() {}, async open() {} };
  const stamped = (bytes: Buffer, baseOffset: number): Buffer => {
    stampBatch(bytes, { index: 1, term: 1, baseOffset, appendTime: 1 });
    return bytes;
  };
  const session = {
    bounds: async () => ({ startOffset: bounds.start, endOffset: bounds.end }),
    async *read({ log }: { log: string }, { from: { offset } }: { from: { offset: number } }) {
      const letter = stamped(encodeBatch([{ value: Buffer.from(`${offset}`) }]), offset);
      yield { bytes: log === 'orders/0' ? appended[offset] : letter, nextOffset: offset + 1 };
    },
    async openProducer() {
      await after.open();
      return { producerId: 1, producerEpoch: 0, lastOffset: appended.length > 0 ? appended.length - 1 : undefined };
    },
    async append(_: unknown, batch: Buffer) {
      appended.push(stamped(batch, appended.length));
      await sleep(1000, clock);
      after.append();
    },
    close() {},
  } as unknown as Session;
  const principal = { kind: 'client', subject: 'root' } as const;
  const broker = { session: () => session };
  const letters = new DeadLetters({ coordinator, catalog, clock, random, store, principal, broker });
  const { signal } = new AbortController();
  const caller = { principal, signal, deadlineMs: Number.POSITIVE_INFINITY, timesForwarded: 0, mayUse: () => true };
  const replay = (next = '', isToSource = true, log = 'orders/0') =>
    system.result(letters.replay({ group: 'billing', log, isToSource, after: next }, caller));
  const values = () => appended.flatMap((batch) => Array.from(records(batch), ({ value }) => `${value}`)).join('');
  return { system, catalog, bounds, after, replay, values };
}

it('leaves records that fail again for the next replay, across calls', async () => {
  const { bounds, after, replay, values } = await withLetters();
  after.append = () => {
    bounds.end += 1;
  };
  const { replayed, next } = await replay();
  expect(replayed).toBe(4n);
  expect(await replay(next)).toMatchObject({ replayed: 2n, next: '' });
  expect(values()).toBe('012345');
});

it('replays the letters of the partitions by the name of a partitioned log', async () => {
  const { system, catalog, replay, values } = await withLetters();
  await system.result(catalog.partitioned.adopt('orders', { count: 1 }));
  const { next } = await replay('', true, 'orders');
  await replay(next, true, 'orders');
  expect(values()).toBe('012345');
});

it.each([true, false])('repeats no letter whose append got no answer (to the source: %s)', async (isToSource) => {
  const { bounds, after, replay, values } = await withLetters();
  bounds.end = 3;
  after.append = () => {
    after.append = () => {};
    throw new ApiError('OUTCOME_UNKNOWN', 'the leader has changed');
  };
  await expect(replay()).rejects.toThrow('the leader has changed');
  expect(await replay('', isToSource)).toMatchObject({ replayed: 2n, isToSource });
  expect(values()).toBe(isToSource ? '012' : '0');
});

it('does not append to a log that has taken the name of the source', async () => {
  const { catalog, after, replay, values } = await withLetters();
  after.open = async () => {
    await catalog.delete('orders/0');
    await catalog.create('orders/0', {});
  };
  await expect(replay()).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  expect(values()).toBe('');
});

it('refuses to continue at an invalid place, or in a log that is gone', async () => {
  const { replay } = await withLetters();
  for (const next of ['a -1', ' 5', 'a 5 6', 'a 9007199254740993']) {
    await expect(replay(next)).rejects.toMatchObject({ code: 'INVALID_REQUEST', metadata: { field: 'after' } });
  }
  await expect(replay('0 5')).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
});
