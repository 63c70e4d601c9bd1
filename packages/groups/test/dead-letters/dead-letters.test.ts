import { groupsV1 } from '@commitlog/api';
import type { Session } from '@commitlog/broker';
import { deadLetterHeaders, encodeBatch, records, stampBatch } from '@commitlog/record';
import { expect, it, vi } from 'vitest';
import { DeadLetters } from '../../src/dead-letters/dead-letters.js';
import { rewindLogs } from '../../src/restore/cursor-rewind.js';
import { TestGroups } from '../groups.js';

function letterOf(offset: number, group?: string): Buffer {
  const headers: { key: string; value: Buffer }[] = [
    { key: deadLetterHeaders.offset, value: Buffer.from(`${offset}`) },
  ];
  if (group !== undefined) headers.push({ key: deadLetterHeaders.group, value: Buffer.from(group) });
  return encodeBatch([{ value: Buffer.from('!'), headers }]);
}

/** The log `orders`, with an empty dead-letter log. */
async function open() {
  const groups = await TestGroups.open(['orders']);
  const { system, coordinator } = groups;
  const { catalog, clock, random, store } = system;
  await system.result(catalog.find('orders').then((found) => catalog.openDeadLetters(found!.log.id)));
  groups.logs.set('orders.dead', { start: 0, end: 0 });
  const stored: Buffer[] = [];
  const session = {
    bounds: async () => ({ startOffset: 0, endOffset: stored.length }),
    async *read(_: unknown, { from: { offset } }: { from: { offset: number } }) {
      yield { bytes: stored[offset], nextOffset: offset + 1 };
    },
    openProducer: vi.fn<() => Promise<object>>(async () => ({ producerId: 1, producerEpoch: 0 })),
    append: vi.fn<(call: unknown, batch: Buffer) => Promise<object>>(async (_, batch) => {
      stampBatch(batch, { index: 1, term: 1, baseOffset: stored.length, appendTime: 1 });
      return { baseOffset: stored.push(batch) - 1 };
    }),
    close() {},
  };
  const principal = { kind: 'client', subject: 'root' } as const;
  const letters = new DeadLetters({
    ...{ coordinator, catalog, clock, random, store, principal },
    broker: { session: () => session as unknown as Session },
  });
  const { signal } = new AbortController();
  const caller = { principal, signal, deadlineMs: Number.POSITIVE_INFINITY, timesForwarded: 0, mayUse: () => true };
  const join = async (group: string, log = 'orders') => {
    const member = groups.member({ group, logs: [log], takesReplays: true });
    await member.sync();
    const { id: logId, epoch } = member.held.get(log)!;
    const owner = { group, memberId: member.id, logId, epoch };
    return {
      supersede: (superseded: groupsV1.SupersededLetters) =>
        groups.ask({ ...member.request, held: [groupsV1.HeldLog.fromPartial({ logId, epoch, superseded })] }),
      findRepeated: async (firstLetterOffset?: bigint, deadlineMs = caller.deadlineMs) =>
        (
          await system.result(
            letters.find({ ...owner, repeatedFrom: 0n, firstLetterOffset }, { ...caller, deadlineMs }),
          )
        ).repeated!,
      leave: () => member.leave(),
      append: (batch: Buffer, offset?: bigint, ...furtherOffsets: bigint[]) =>
        system.result(letters.append({ ...owner, batch, offset, furtherOffsets }, caller)),
      find: async () => (await system.result(letters.find(owner, caller))).records.map(({ offset }) => offset),
    };
  };
  const reset = (group: string) => {
    const request = { group, logs: [], to: { $case: 'start' as const, value: true }, isDryRun: false };
    return system.result(coordinator.administration.reset(request, principal));
  };
  const recover = async (endOffset: number) => {
    const found = await system.result(catalog.find('orders'));
    await system.result(rewindLogs(new Map([[found!.log.id, endOffset]]), system));
  };
  const replay = (group: string) =>
    system.result(letters.replay({ group, log: 'orders', isToSource: false, after: '' }, caller));
  return { join, reset, replay, recover, session, clock, access: coordinator.parts.access };
}

it.each([1n, undefined])('no group can make another one skip a record (offset: %s)', async (offset) => {
  const { join } = await open();
  const [billing, audit] = [await join('billing'), await join('audit')];
  await billing.append(letterOf(2, 'billing'), 2n);
  await expect(audit.append(letterOf(1, 'billing'), offset)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  await audit.append(letterOf(1), offset);
  await billing.leave();
  expect(await (await join('billing')).find()).toEqual([2n]);
});

it('checks the permission and the owner each time it finds letters', async () => {
  const { join, access } = await open();
  const billing = await join('billing');
  await billing.find();
  vi.spyOn(access, 'requireOnLog').mockImplementationOnce((_, action, log) => {
    throw new Error(`no ${action} for ${log}`);
  });
  await expect(billing.find()).rejects.toThrow('no consume for orders');
  await billing.leave();
  await expect(billing.find()).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
});

it('a former owner does not open the producer again', async () => {
  const { join, session } = await open();
  const billing = await join('billing');
  session.append.mockRejectedValueOnce(new Error('no answer'));
  await expect(billing.append(letterOf(1, 'billing'), 1n)).rejects.toThrow('no answer');
  await billing.leave();
  await expect(billing.append(letterOf(1, 'billing'), 1n)).rejects.toMatchObject({ code: 'PRODUCER_FENCED' });
  expect(session.openProducer).toHaveBeenCalledOnce();
});

const lettersOf = (...offsets: number[]): Buffer =>
  encodeBatch(offsets.flatMap((offset) => [...records(letterOf(offset, 'billing'))]));

it('appends the letters of a call together, apart from those that it has', async () => {
  const { join, session } = await open();
  const billing = await join('billing');
  await billing.append(lettersOf(2), 2n);
  const store = session.append.getMockImplementation()!;
  const both = Promise.withResolvers<void>();
  session.append.mockImplementationOnce((...call) => store(...call).then((stored) => both.promise.then(() => stored)));
  session.append.mockImplementationOnce((...call) => store(...call).finally(both.resolve));
  expect(await billing.append(lettersOf(3, 2, 1), 3n, 2n, 1n)).toMatchObject({
    baseOffset: 1n,
    furtherOffsets: [0n, 2n],
  });
  await billing.leave();
  expect(await (await join('billing')).find()).toEqual([2n, 3n, 1n]);
});

it('slows letters down before it would forget those that the cursor has not passed', async () => {
  const { join, clock } = await open();
  const billing = await join('billing');
  const slowCalls: number[] = [];
  for (let call = 0; call <= 10; call += 1) {
    const offsets = Array.from({ length: 1000 }, (_, at) => 1000 * call + at);
    const beganMs = clock.monotonicMs();
    await billing.append(lettersOf(...offsets), ...offsets.map(BigInt));
    if (clock.monotonicMs() - beganMs >= 3000) slowCalls.push(call);
  }
  expect(slowCalls).toEqual([10]);
});

it('a repeated call appends only the letters that the first one has not stored', async () => {
  const { join, session } = await open();
  const billing = await join('billing');
  session.append
    .mockImplementationOnce(session.append.getMockImplementation()!)
    .mockRejectedValueOnce(new Error('no answer'));
  await expect(billing.append(lettersOf(1, 2), 1n, 2n)).rejects.toThrow('no answer');
  expect(await billing.append(lettersOf(1, 2), 1n, 2n)).toMatchObject({ baseOffset: 0n, furtherOffsets: [1n] });
});

it.each([
  ['got one twice', [1n]],
  ['one record for each of 3 offsets, got 2', [2n, 3n]],
  ['at most 1000 letters', Array.from({ length: 1000 }, (_, at) => BigInt(2 + at))],
])('refuses offsets that do not fit the letters: %s', async (message, further) => {
  const billing = await (await open()).join('billing');
  await expect(billing.append(lettersOf(1, 2), 1n, ...further)).rejects.toThrow(message);
});

it('a direct reader of a dead-letter log has nothing to skip', async () => {
  const { join } = await open();
  expect(await (await join('billing.replay', 'orders.dead')).find()).toEqual([]);
});

it('a reset delivers a record with a pending letter again', async () => {
  const { join, reset } = await open();
  const billing = await join('billing');
  await billing.append(letterOf(2, 'billing'), 2n);
  await billing.leave();
  await reset('billing');
  expect(await (await join('billing')).find()).toEqual([]);
});

it('a recovery does not repeat a record whose letter is ahead of the cursor', async () => {
  const { join, recover } = await open();
  const billing = await join('billing');
  await billing.append(letterOf(2, 'billing'), 2n);
  await billing.leave();
  await recover(3);
  // The coordinator notices the recovery at its next write.
  await expect(join('billing')).rejects.toThrow('try again');
  expect(await (await join('billing')).find()).toEqual([2n]);
});

/** The owner of `orders`, which has written letters for the records 0 and 1. */
async function withLetters() {
  const opened = await open();
  const billing = await opened.join('billing');
  for (const offset of [0, 1]) await billing.append(letterOf(offset, 'billing'), BigInt(offset));
  return { ...opened, billing, found: await billing.findRepeated() };
}

it('a search for letters that runs out of time continues in the next call', async () => {
  const { billing } = await withLetters();
  expect(await billing.findRepeated(undefined, 0)).toMatchObject({ records: [{ offset: 0n }], nextLetterOffset: 1n });
  expect(await billing.findRepeated(1n, 0)).toMatchObject({ records: [{ offset: 1n }], isPartial: false });
});

it('a replay leaves out a letter that was handled just before a reset', async () => {
  const { billing, found, reset, replay } = await withLetters();
  await reset('billing');
  await billing.supersede({ ...found, ranges: [{ firstOffset: 0n, nextOffset: 1n }] });
  expect(await replay('billing')).toMatchObject({ replayed: 1n, warnings: [] });
});

it('a replay warns if the cursor could not keep all superseded letters', async () => {
  const { billing, found, replay } = await withLetters();
  const ranges = Array.from({ length: 2001 }, (_, at) => ({
    firstOffset: BigInt(2 * at),
    nextOffset: BigInt(2 * at + 1),
  }));
  await billing.supersede({ ...found, ranges });
  expect((await replay('billing')).warnings).toEqual([expect.stringContaining('may repeat letters before offset 1 ')]);
});
