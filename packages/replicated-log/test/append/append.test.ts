import { expect, test } from 'vitest';
import { batchOf, Logs, valuesIn } from '../logs.js';

test('appends at an expected offset or not at all, and answers later retries', async () => {
  const logs = await new Logs('conditional').startAll();
  const log = await logs.leading();
  const producer = await logs.settled(log.openProducer());
  const first = await logs.settled(log.append(batchOf(['tea', 'milk'], producer), { expectedOffset: 0 }));
  await expect(logs.settled(log.append(batchOf(['sugar']), { expectedOffset: 1 }))).rejects.toMatchObject({
    code: 'offset-mismatch',
    expected: 1,
    actual: 2,
  });
  // Two appends expect the same offset, and one of them wins.
  const rivals = [
    log.append(batchOf(['mine']), { expectedOffset: 2 }),
    log.append(batchOf(['yours']), { expectedOffset: 2 }),
  ];
  const outcomes = await logs.settled(Promise.allSettled(rivals));
  expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected']);
  expect(outcomes[1]).toMatchObject({ reason: { code: 'offset-mismatch', actual: 3 } });
  expect(await logs.settled(log.append(batchOf(['tea', 'milk'], producer), { expectedOffset: 0 }))).toEqual({
    ...first,
    isDuplicate: true,
  });
  expect(await valuesIn(log)).toEqual(['0 tea', '1 milk', '2 mine']);
  await logs.stop();
});

test('refuses a conditional append because of the tail only once that is committed', async () => {
  const logs = await new Logs('tail').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  await logs.settled(log.append(batchOf(['tea'])));
  await logs.settle();
  logs.cutOff(leader);
  const tail = log.append(batchOf(['milk']));
  const conditional = log.append(batchOf(['sugar']), { expectedOffset: 1 });
  const outcomes: string[] = [];
  for (const each of [tail, conditional]) each.catch(({ code }: { code: string }) => void outcomes.push(code));
  await logs.pass(100);
  expect(outcomes).toEqual([]);
  // The others continue without that tail, so offset 1 was never assigned.
  await logs.leading(leader);
  logs.heal();
  await logs.settle();
  expect(outcomes).toEqual(['not-applied', 'not-applied']);
  await logs.stop();
});

test('names the leader on a follower, and leaves the batch unchanged', async () => {
  const logs = await new Logs('hint').startAll();
  const leader = await logs.leader();
  await logs.settle();
  const batch = batchOf(['tea']);
  const other = logs.logs[(leader + 1) % 3]!;
  const { self } = logs.logs[leader]!.member;
  await expect(other.append(batch)).rejects.toMatchObject({ code: 'not-leader', leader: self });
  await expect(other.openProducer()).rejects.toMatchObject({ code: 'not-leader', leader: self });
  expect((await logs.settled(logs.logs[leader]!.append(batch))).baseOffset).toBe(0);
  await logs.stop();
});

test('refuses batches over the limit that the metadata sets, and still recognises retries', async () => {
  const appendBytesMax = (metadata: string): number => (metadata === 'small' ? 200 : 2000);
  const logs = await new Logs('limit', { appendBytesMax }).startAll();
  const log = await logs.leading();
  const producer = await logs.settled(log.openProducer());
  const large = (): Buffer => batchOf(['x'.repeat(1000)], producer);
  const first = await logs.settled(log.append(large()));
  await logs.settled(log.changeMetadata(() => 'small'));
  expect(await logs.settled(log.append(large()))).toEqual({ ...first, isDuplicate: true });
  const refused = logs.settled(log.append(batchOf(['y'.repeat(1000)])));
  await expect(refused).rejects.toMatchObject({ code: 'too-large', expected: 200 });
  expect((await logs.settled(log.append(batchOf(['z'])))).baseOffset).toBe(1);
  await logs.stop();
});

test('refuses appends over the limit of waiting bytes, and appends nothing of them', async () => {
  const logs = await new Logs('overloaded', { pendingBytesMax: 3000 }).startAll();
  const log = await logs.leading();
  const sent = Array.from({ length: 5 }, (_, at) => log.append(batchOf([`${at}`.padEnd(900, '.')])));
  const outcomes = await logs.settled(Promise.allSettled(sent));
  expect(outcomes.map(({ status }) => status === 'fulfilled')).toEqual(
    [true, true, false, false, false].map((_, at) => at < 2),
  );
  expect(outcomes[4]).toMatchObject({ reason: { code: 'overloaded' } });
  // A batch of any size is accepted if no other is waiting.
  expect((await logs.settled(log.append(batchOf(['x'.repeat(5000)])))).baseOffset).toBe(2);
  await logs.stop();
});

test('proposes appends while earlier ones wait for a quorum', async () => {
  const logs = await new Logs('together').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  await logs.settled(log.append(batchOf(['tea'])));
  await logs.settle();
  const { lastIndex } = log.member.status;
  logs.cutOff(leader);
  const sent: Promise<unknown>[] = [];
  for (let at = 0; at < 10; at += 1) {
    sent.push(log.append(batchOf([`${at}`])));
    await logs.pass(10);
  }
  expect(log.member.status.lastIndex - lastIndex).toBe(10);
  logs.heal();
  await logs.settled(Promise.all(sent));
  expect(log.endOffset).toBe(11);
  await logs.stop();
});

test('opens many producers at once, and none of them waits until others are committed', async () => {
  const logs = await new Logs('openings').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  await logs.settled(log.append(batchOf(['tea'])));
  await logs.settle();
  const { lastIndex } = log.member.status;
  logs.cutOff(leader);
  const opening = Promise.all(Array.from({ length: 20 }, () => log.openProducer()));
  await logs.pass(10);
  expect(log.member.status.lastIndex - lastIndex).toBe(20);
  logs.heal();
  expect(new Set((await logs.settled(opening)).map(({ producerId }) => producerId)).size).toBe(20);
  await logs.stop();
});

test.each([
  [
    'a producer that was never opened',
    (): Buffer => batchOf(['tea'], { producerId: 99, producerEpoch: 0 }),
    'unknown-producer',
  ],
  ['bytes that are not a batch', (): Buffer => Buffer.from('tea'), 'truncated'],
  [
    'a batch with a changed body',
    (): Buffer => {
      const batch = batchOf(['tea']);
      batch[batch.length - 1]! ^= 1;
      return batch;
    },
    'body-checksum',
  ],
])('refuses %s, and accepts the next append', async (_what, made, code) => {
  const logs = await new Logs('refused').startAll();
  const log = await logs.leading();
  await expect(logs.settled(log.append(made()))).rejects.toMatchObject({ code });
  expect((await logs.settled(log.append(batchOf(['milk'])))).baseOffset).toBe(0);
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('refuses a buffer that is appended twice, and stops no member', async () => {
  const logs = await new Logs('same bytes').startAll();
  const log = await logs.leading();
  const batch = batchOf(['tea']);
  const first = log.append(batch);
  await expect(log.append(batch)).rejects.toMatchObject({ code: 'stamped' });
  await logs.settled(first);
  await expect(log.append(batch)).rejects.toMatchObject({ code: 'stamped' });
  expect(logs.failures).toEqual([]);
  await logs.stop();
});

test('accepts the same bytes again after a refusal, once its cause is gone', async () => {
  const logs = await new Logs('again').startAll();
  const log = await logs.leading();
  const producer = await logs.settled(log.openProducer());
  const second = batchOf(['milk'], producer, 1);
  await expect(logs.settled(log.append(second))).rejects.toMatchObject({ code: 'sequence-gap', expected: 0 });
  await logs.settled(log.append(batchOf(['tea'], producer)));
  expect((await logs.settled(log.append(second))).baseOffset).toBe(1);
  await logs.stop();
});

test('tells an aborted append whether it had been proposed', async () => {
  const logs = await new Logs('aborted').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  await logs.settled(log.append(batchOf(['tea'])));
  const reason = new Error('no time left');
  const signal = AbortSignal.abort(reason);
  await expect(log.append(batchOf(['milk']), { signal })).rejects.toBe(reason);
  const before = new AbortController();
  const waiting = log.append(batchOf(['milk']), { signal: before.signal });
  before.abort(reason);
  await expect(waiting).rejects.toBe(reason);
  logs.cutOff(leader);
  const late = new AbortController();
  const sent = log.append(batchOf(['sugar']), { signal: late.signal });
  sent.catch(() => {});
  await logs.pass(20);
  late.abort(reason);
  await expect(sent).rejects.toMatchObject({ code: 'unknown', cause: reason });
  logs.heal();
  await logs.stop();
});

test('rejects waiting and later calls when the log is closed', async () => {
  const logs = await new Logs('closed').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  await logs.settled(log.append(batchOf(['tea'])));
  logs.cutOff(leader);
  const sent = log.append(batchOf(['milk']));
  const reader = log.records({ from: 'end', follow: true }).next();
  const confirmed = log.records({ from: 'end', linearizable: true }).next();
  for (const each of [sent, reader, confirmed]) each.catch(() => {});
  await logs.pass(20);
  await logs.settled(log.close());
  await expect(sent).rejects.toMatchObject({ code: 'unknown' });
  await expect(reader).rejects.toMatchObject({ code: 'closed' });
  await expect(confirmed).rejects.toMatchObject({ code: 'closed' });
  await expect(log.append(batchOf(['sugar']))).rejects.toMatchObject({ code: 'closed' });
  await expect(log.records({ from: 'start' }).next()).rejects.toMatchObject({ code: 'closed' });
  logs.heal();
  await logs.stop();
});

test('refuses nothing because of the outdated log of a paused leader', async () => {
  const logs = await new Logs('paused').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  await logs.settled(log.append(batchOf(['tea'])));
  await logs.settle();
  logs.pause(leader);
  const next = await logs.leading(leader);
  const producer = await logs.settled(next.openProducer());
  await logs.settled(next.append(batchOf(['milk'], producer)));
  // It still considers itself the leader, of a log that ends with offset 1 and in which no producer
  // was opened.
  const refused = [log.append(batchOf(['sugar']), { expectedOffset: 2 }), log.append(batchOf(['sugar'], producer, 1))];
  for (const each of refused) each.catch(() => {});
  await logs.pass(10);
  logs.goOn(leader);
  for (const each of refused) await expect(logs.settled(each)).rejects.toMatchObject({ code: 'not-leader' });
  expect((await logs.settled(next.append(batchOf(['sugar'], producer, 1), { expectedOffset: 2 }))).baseOffset).toBe(2);
  await logs.settle();
  expect(await valuesIn(log)).toEqual(['0 tea', '1 milk', '2 sugar']);
  await logs.stop();
});

test('keeps room for a large batch that was refused, until it comes again', async () => {
  const logs = await new Logs('starving', { pendingBytesMax: 8000 }).startAll();
  const log = await logs.leading();
  const send = (bytes: number) =>
    log.append(batchOf(['x'.repeat(bytes)])).then(
      () => 'ok',
      ({ code }) => code,
    );
  const sent = [send(6500), send(1500), send(10)];
  expect(await logs.settled(Promise.all(sent))).toEqual(['ok', 'overloaded', 'overloaded']);
  expect(await logs.settled(Promise.all([send(1500), send(5000), send(10)]))).toEqual(['ok', 'ok', 'ok']);
  await logs.stop();
});
