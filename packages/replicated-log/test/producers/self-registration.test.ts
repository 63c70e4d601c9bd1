import { admitBatch, baseSequenceOf } from '@commitlog/record';
import { describe, expect, test } from 'vitest';
import { LeaderState } from '../../src/append/leader-state.js';
import { encodeRequest, type ReplicatedLog, randomProducerId, type ServedLog } from '../../src/index.js';
import { decodeProducers, encodeProducers } from '../../src/producers/producer-codec.js';
import { ProducerTable } from '../../src/producers/producer-table.js';
import { widenedSequence } from '../../src/producers/self-registration.js';
import { LogState } from '../../src/state/log-state.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

const producerId = 2 ** 51 + 7;

function send(log: ServedLog, value: string, { epoch = 0, sequence = 0, subject = 'ann', id = producerId } = {}) {
  const batch = batchOf([value], { producerId: id, producerEpoch: epoch }, sequence);
  return log.append(batch, { subject, registersProducer: true }).then(
    ({ baseOffset, isDuplicate }) => (isDuplicate ? `again at ${baseOffset}` : `at ${baseOffset}`),
    ({ code }) => code,
  );
}

describe.each([
  ['a log with its own group', (group: ReplicatedLog): ServedLog => group],
  ['a carried log', (group: ReplicatedLog): ServedLog => group.carried('tea')],
])('%s', (_, logOf) => {
  async function start(settings = {}) {
    const logs = await new Logs('self', settings).startAll();
    const log = logOf(await logs.leading());
    return { logs, log, all: (...sent: Promise<unknown>[]) => logs.settled(Promise.all(sent)) };
  }

  test('registers a producer once, also for batches and retries that arrive together', async () => {
    const { logs, log, all } = await start();
    const both = () => [send(log, 'a'), send(log, 'b', { sequence: 1 })];
    expect(await all(...both(), ...both())).toEqual(['at 0', 'at 1', 'again at 0', 'again at 1']);
    expect(await all(...both())).toEqual(['again at 0', 'again at 1']);
    await logs.cutPower(await logs.leader());
    const next = logOf(await logs.leading());
    expect(await all(send(next, 'a'), send(next, 'c', { sequence: 2 }))).toEqual(['again at 0', 'at 2']);
    expect(await valuesIn(next)).toEqual(['0 a', '1 b', '2 c']);
    await logs.stop();
  });

  test('begins a new id and a higher epoch only with sequence 0, and fences the lower epoch', async () => {
    const { logs, log, all } = await start();
    const answers = await all(
      send(log, 'early', { sequence: 1 }),
      send(log, 'a'),
      send(log, 'early', { epoch: 3, sequence: 1 }),
      send(log, 'b', { sequence: 1 }),
      send(log, 'c', { epoch: 3 }),
      send(log, 'late', { sequence: 2 }),
      send(log, 'a'),
    );
    expect(answers).toEqual(['unknown-producer', 'at 0', 'sequence-gap', 'at 1', 'at 2', 'fenced', 'fenced']);
    await logs.stop();
  });

  test('begins a new id at any sequence if it is told to, also for the next leader', async () => {
    const { logs, log, all } = await start();
    const anywhere = (value: string, epoch: number, sequence: number) =>
      log
        .append(batchOf([value], { producerId, producerEpoch: epoch }, sequence), {
          ...{ subject: 'ann', registersProducer: true, beginsAnywhere: true },
        })
        .then(({ baseOffset }) => `at ${baseOffset}`)
        .catch(({ code }) => code);
    const answers = await all(anywhere('a', 0, 57), anywhere('gap', 0, 59), anywhere('epoch', 1, 58));
    expect(answers).toEqual(['at 0', 'sequence-gap', 'sequence-gap']);
    await logs.settle();
    await logs.cutPower(await logs.leader());
    const next = logOf(await logs.leading());
    expect(await all(send(next, 'a', { sequence: 57 }), send(next, 'b', { sequence: 58 }))).toEqual([
      'again at 0',
      'at 1',
    ]);
    await logs.stop();
  });

  test.each(['index', 'random'])(
    'refuses the id of another subject or an opened producer (%s)',
    async (producerIds) => {
      const { logs, log, all } = await start({ producerIds });
      const opened = await logs.settled(log.openProducer({ subject: 'ann' }));
      const answers = await all(
        send(log, 'a'),
        send(log, 'taken', { subject: 'bob' }),
        send(log, 'taken', { subject: 'bob', epoch: 1 }),
        send(log, 'taken', { id: opened.producerId, epoch: 1 }),
        send(log, 'taken', { id: opened.producerId + 1 }),
        send(log, 'b', { sequence: 1 }),
      );
      expect(answers).toEqual(['at 0', 'unknown-producer', 'unknown-producer', 'invalid', 'invalid', 'at 1']);
      expect(await logs.settled(log.append(batchOf(['c'], opened), { subject: 'ann' }))).toMatchObject({
        baseOffset: 2,
      });
      await logs.stop();
    },
  );

  test('registers nothing for a batch that is too large, or after the log was closed', async () => {
    const { logs, log, all } = await start({ appendBytesMax: () => 1000 });
    const large = 'x'.repeat(2000);
    expect(await all(send(log, large), send(log, 'b', { sequence: 1 }))).toEqual(['too-large', 'unknown-producer']);
    expect(log.describe().producers).toBe(0);
    const answers = await all(send(log, 'a'), send(log, large, { epoch: 1 }), send(log, 'b', { sequence: 1 }));
    expect(answers).toEqual(['at 0', 'too-large', 'at 1']);
    await logs.settled(log.appendRequest(encodeRequest({ close: true })));
    expect(await all(send(log, 'c', { epoch: 1 }), send(log, 'a'))).toEqual(['log-closed', 'again at 0']);
    await logs.stop();
  });

  test('refuses the second batch if Raft has accepted only the registration', async () => {
    const { logs, log, all } = await start({ raft: { uncommittedBytesMax: 1000 } });
    const first = 'x'.repeat(2000);
    expect(await all(send(log, first))).toEqual(['overloaded']);
    expect(await all(send(log, 'b', { sequence: 1 }))).toEqual(['sequence-gap']);
    expect(log.describe().producers).toBe(1);
    expect([await all(send(log, first)), await all(send(log, 'b', { sequence: 1 }))]).toEqual([['at 0'], ['at 1']]);
    await logs.stop();
  });
});

test('continues after sequence 2^31 − 1 with a header whose checksum is right', () => {
  const state = new LogState();
  state.producers.opened({ id: producerId, epoch: 0, subject: '', name: '' }, 1);
  state.producers.appended(producerId, 0, { sequence: 0, count: 2 ** 31, baseOffset: 0, term: 1, appendTime: 0 });
  const batch = batchOf(['a'], { producerId, producerEpoch: 0 }, 0);
  const judgement = new LeaderState(1, state).judge(batch, {
    subject: '',
    expectedOffset: undefined,
    sequenceBits: 31,
  });
  expect([judgement, baseSequenceOf(batch)]).toEqual([{ kind: 'propose' }, 2 ** 31]);
  expect(() => admitBatch(batch)).not.toThrow();
});

test.each([
  [5, 5, 5],
  [2 ** 31 - 1, 2 ** 31 + 3, 2 ** 31 - 1],
  [4, 2 ** 31 - 1, 2 ** 31 + 4],
  [2 ** 31 - 1, 3, 2 ** 32 - 1],
  [4, 2 ** 32 - 1, 4],
])('reads sequence %i, where %i is expected, as %i', (sequence, expected, widened) => {
  expect(widenedSequence(sequence, 31, expected)).toBe(widened);
});

test('draws ids from 2^51 to below 2^52', () => {
  expect([0, 2 ** 32 - 1].map((value) => randomProducerId({ uint32: () => value }))).toEqual([2 ** 51, 2 ** 52 - 1]);
});

test('a snapshot keeps the sequences of a producer that did not begin with 0', () => {
  const table = new ProducerTable();
  table.opened({ id: producerId, epoch: 0, subject: '', name: '' }, 1);
  table.appended(producerId, 0, { sequence: 57, count: 2, baseOffset: 0, term: 1, appendTime: 0 });
  const read = decodeProducers(encodeProducers(table));
  const kindOf = (sequence: number) =>
    read.judge({ id: producerId, subject: '', epoch: 0 }, { sequence, count: 2 }).kind;
  expect([57, 59, 2].map(kindOf)).toEqual(['duplicate', 'next', 'stale']);
});
