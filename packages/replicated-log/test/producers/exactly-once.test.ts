import { expect, test } from 'vitest';
import { batchOf, Logs, valuesIn } from '../logs.js';

/** Expects that all members serve exactly these records. */
async function expectEverywhere(logs: Logs, values: readonly string[]): Promise<void> {
  await logs.settle();
  for (const log of logs.logs) expect(await valuesIn(log!)).toEqual(values);
  expect(logs.failures).toEqual([]);
  await logs.stop();
}

test('answers every retry of a batch with the same position', async () => {
  const logs = await new Logs('again').startAll();
  const log = await logs.leading();
  const producer = await logs.settled(log.openProducer({ subject: 'ann' }));
  const send = () => log.append(batchOf(['tea', 'milk'], producer), { subject: 'ann' });
  const [first, ...atOnce] = await logs.settled(Promise.all([send(), send(), send()]));
  const later = await logs.settled(send());
  const { term } = log.member.status;
  expect(first).toMatchObject({ baseOffset: 0, term, appendTime: expect.any(Number), isDuplicate: false });
  const again = { ...first, isDuplicate: true };
  expect([...atOnce, later]).toEqual([again, again, again]);
  await expectEverywhere(logs, ['0 tea', '1 milk']);
});

// platformatic/kafka 326: concurrent single appends of an idempotent producer all got the offset of
// the first.
test('assigns twenty offsets to twenty concurrent appends, in their order', async () => {
  const logs = await new Logs('twenty').startAll();
  const log = await logs.leading();
  const producer = await logs.settled(log.openProducer());
  const all = Array.from({ length: 20 }, (_, at) => log.append(batchOf([`${at}`], producer, at)));
  expect((await logs.settled(Promise.all(all))).map(({ baseOffset: offset }) => offset)).toEqual(
    all.map((_, at) => at),
  );
  await expectEverywhere(
    logs,
    all.map((_, at) => `${at} ${at}`),
  );
});

// redpanda 3039: an idempotent retry after the leader was killed was appended twice.
test('answers a retry after the leader died with the batch that the next leader has', async () => {
  const logs = await new Logs('killed').startAll();
  const leader = await logs.leader();
  const producer = await logs.settled(logs.logs[leader]!.openProducer({ name: 'till 4' }));
  await logs.settle();
  const { term } = logs.logs[leader]!.member.status;
  logs.cutOffBeforeItHears(leader);
  const never = logs.logs[leader]!.append(batchOf(['tea'], producer));
  never.catch(() => {});
  await logs.pass(10);
  await logs.cutPower(leader);
  await expect(never).rejects.toMatchObject({ code: 'unknown' });
  // The next leader cannot reach other members at first, so its entries are not committed.
  logs.cutOffBeforeItIsToldToAppend();
  const next = await logs.leading();
  let answered = 0;
  const again = [0, 1].map((at) => next.append(batchOf([['tea', 'milk'][at]!], producer, at)));
  for (const each of again) void each.then(() => answered++);
  await logs.pass(50);
  expect([answered, next.endOffset, next.member.isLeader]).toEqual([0, 0, true]);
  logs.heal();
  const [first, second] = await logs.settled(Promise.all(again));
  expect(first).toMatchObject({ baseOffset: 0, term });
  expect(second).toMatchObject({ baseOffset: 1, term: next.member.status.term });
  await logs.startAll();
  await expectEverywhere(logs, ['0 tea', '1 milk']);
});

test('truncates the copy of a deposed leader when the next leader appends the retry', async () => {
  const logs = await new Logs('cut').startAll();
  const leader = await logs.leader();
  const producer = await logs.settled(logs.logs[leader]!.openProducer());
  await logs.settle();
  logs.cutOff(leader);
  const lost = [0, 1, 2].map((at) => logs.logs[leader]!.append(batchOf([`lost ${at}`], producer, at)));
  for (const each of lost) each.catch(() => {});
  await logs.pass(50);
  const next = await logs.leading(leader);
  const appended = await logs.settled(next.append(batchOf(['tea'], producer, 0)));
  expect(appended.term).toBeGreaterThan(1);
  logs.heal();
  await logs.settle();
  for (const each of lost) await expect(logs.settled(each)).rejects.toMatchObject({ code: 'not-applied' });
  // The deposed leader leads again, and must decide by its present log.
  const transferred = next.member.transfer(logs.logs[leader]!.member.self);
  await logs.until('it leads again', () => logs.logs[leader]!.member.isLeader);
  await transferred;
  const again = logs.logs[leader]!;
  expect(await logs.settled(again.append(batchOf(['tea'], producer, 0)))).toEqual({
    ...appended,
    isDuplicate: true,
  });
  await expect(logs.settled(again.append(batchOf(['sugar'], producer, 2)))).rejects.toMatchObject({
    code: 'sequence-gap',
    expected: 1,
    actual: 2,
  });
  await expectEverywhere(logs, ['0 tea']);
});

test('fences the old producer when its name is opened again, on later leaders too', async () => {
  const logs = await new Logs('fenced').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  const old = await logs.settled(log.openProducer({ subject: 'ann', name: 'till 4' }));
  await logs.settled(log.append(batchOf(['tea'], old), { subject: 'ann' }));
  const both = [
    log.openProducer({ subject: 'ann', name: 'till 4' }),
    log.openProducer({ subject: 'bob', name: 'till 4' }),
  ];
  const [opened, bobs] = await logs.settled(Promise.all(both));
  expect(opened).toEqual({ producerId: old.producerId, producerEpoch: 1, lastOffset: 0 });
  expect(bobs!.producerId).not.toBe(old.producerId);
  await logs.cutPower(leader);
  const next = await logs.leading();
  const refused = (batch: Buffer, subject = 'ann') => logs.settled(next.append(batch, { subject }));
  await expect(refused(batchOf(['milk'], old, 1))).rejects.toMatchObject({
    code: 'fenced',
    expected: 1,
    actual: 0,
  });
  await expect(refused(batchOf(['milk'], opened, 0), 'bob')).rejects.toMatchObject({ code: 'unknown-producer' });
  expect((await logs.settled(next.append(batchOf(['milk'], opened), { subject: 'ann' }))).baseOffset).toBe(1);
  await logs.startAll();
  await expectEverywhere(logs, ['0 tea', '1 milk']);
});

// An acknowledged batch must not count as in flight until it is applied.
test('frees one of 64 in-flight batches with each acknowledgement', async () => {
  // Entries to apply are read from the disk, which takes longer than the acknowledgement.
  const logs = await new Logs('room', { raft: { cacheBytesMax: 1 } }).startAll();
  const log = await logs.leading();
  const producer = await logs.settled(log.openProducer());
  let next = 0;
  const keepOneInFlight = async (): Promise<void> => {
    while (next < 640) {
      const at = next;
      next += 1;
      await log.append(batchOf([`${at}`], producer, at));
    }
  };
  await logs.settled(Promise.all(Array.from({ length: 64 }, keepOneInFlight)));
  await logs.settled(log.confirm());
  expect(log.endOffset).toBe(640);
  await logs.stop();
});

test('refuses a 65th batch in flight until one is committed, and loses none', async () => {
  const logs = await new Logs('flight').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  const producer = await logs.settled(log.openProducer());
  logs.cutOff(leader);
  const sent = Array.from({ length: 64 }, (_, at) => log.append(batchOf([`${at}`], producer, at)));
  await expect(logs.settled(log.append(batchOf(['64'], producer, 64)))).rejects.toMatchObject({ code: 'overloaded' });
  logs.heal();
  await logs.settled(Promise.all(sent));
  await logs.settled(log.append(batchOf(['64'], producer, 64)));
  // The oldest batch is forgotten, so a retry of it cannot be recognised.
  await expect(logs.settled(log.append(batchOf(['0'], producer)))).rejects.toMatchObject({ code: 'sequence-stale' });
  await expectEverywhere(
    logs,
    Array.from({ length: 65 }, (_, at) => `${at} ${at}`),
  );
});

test('recognises the batches of producers after all members restart', async () => {
  const logs = await new Logs('restarted').startAll();
  let log = await logs.leading();
  const producer = await logs.settled(log.openProducer({ name: 'till 4' }));
  for (let at = 0; at < 30; at += 1) {
    await logs.settled(log.append(batchOf(['x'.repeat(1000)], producer, at)));
  }
  for (const at of logs.logs.keys()) await logs.cutPower(at);
  await logs.startAll();
  log = await logs.leading();
  expect((await logs.settled(log.append(batchOf(['x'.repeat(1000)], producer, 29)))).baseOffset).toBe(29);
  expect((await logs.settled(log.append(batchOf(['x'.repeat(1000)], producer, 3)))).baseOffset).toBe(3);
  await expect(logs.settled(log.append(batchOf(['y'], producer, 31)))).rejects.toMatchObject({ code: 'sequence-gap' });
  expect(await logs.settled(log.openProducer({ name: 'till 4' }))).toEqual({
    ...producer,
    producerEpoch: 1,
    lastOffset: 29,
  });
  expect(log.endOffset).toBe(30);
  await logs.stop();
});

test('leaves no gap after a transfer of leadership that refused batches', async () => {
  const logs = await new Logs('transfer').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  const producer = await logs.settled(log.openProducer());
  await logs.settle();
  const away = (leader + 1) % 3;
  logs.cutOff(away);
  // The target does not answer, so the leader gives up after a while and continues.
  const transferred = log.member.transfer(logs.logs[away]!.member.self);
  const refused = [0, 1].map((at) => log.append(batchOf([`${at}`], producer, at)));
  for (const each of refused) await expect(logs.settled(each)).rejects.toMatchObject({ code: 'not-leader' });
  expect(await logs.settled(transferred)).toBe(false);
  await expect(logs.settled(log.append(batchOf(['1'], producer, 1)))).rejects.toMatchObject({ code: 'sequence-gap' });
  const sent = [0, 1].map((at) => log.append(batchOf([`${at}`], producer, at), { expectedOffset: at }));
  await logs.settled(Promise.all(sent));
  logs.heal();
  await expectEverywhere(logs, ['0 0', '1 1']);
});

test('does not fence a producer when the new registration is lost with its leader', async () => {
  const logs = await new Logs('never fenced').startAll();
  const leader = await logs.leader();
  const log = logs.logs[leader]!;
  const producer = await logs.settled(log.openProducer({ name: 'till 4' }));
  await logs.settle();
  logs.cutOff(leader);
  const outcomes: string[] = [];
  for (const each of [log.openProducer({ name: 'till 4' }), log.append(batchOf(['tea'], producer))]) {
    each.catch(({ code }: { code: string }) => void outcomes.push(code));
  }
  await logs.pass(100);
  expect(outcomes).toEqual([]);
  const next = await logs.leading(leader);
  await logs.settled(next.append(batchOf(['tea'], producer)));
  logs.heal();
  await logs.settle();
  expect(outcomes).toEqual(['not-applied', 'not-applied']);
  await expectEverywhere(logs, ['0 tea']);
});

test.each(['index', 'random'] as const)(
  'keeps the order of openings that arrive together (%s)',
  async (producerIds) => {
    const logs = await new Logs('together', { producerIds }).startAll();
    const log = await logs.leading();
    const open = (name: string) => log.openProducer({ name });
    const [first, other, second] = await logs.settled(Promise.all([open('one'), open('two'), open('one')]));
    expect(second).toEqual({ producerId: first.producerId, producerEpoch: first.producerEpoch + 1 });
    expect(other.producerId).not.toBe(first.producerId);
    const sent = [log.append(batchOf(['a'], second)), open('one'), log.append(batchOf(['late'], second, 1))];
    expect(await logs.settled(Promise.allSettled(sent))).toMatchObject([
      { value: { baseOffset: 0 } },
      { value: { producerEpoch: first.producerEpoch + 2, lastOffset: 0 } },
      { reason: { code: 'fenced' } },
    ]);
    await expectEverywhere(logs, ['0 a']);
  },
);
