import { expect, test } from 'vitest';
import { AppendChain, type AppendOptions, type ServedLog } from '../../src/index.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

function send(log: ServedLog, value: string, options: AppendOptions): Promise<string> {
  return log.append(batchOf([value]), options).then(
    () => 'ok',
    ({ code }) => code,
  );
}

test.each([
  ['overloaded', 'x'.repeat(2000), {}],
  ['offset-mismatch', 'b', { expectedOffset: 9 }],
])('refuses the appends of a chain behind one that is %s, and no others', async (code, value, options) => {
  const logs = await new Logs('chain', { pendingBytesMax: 1000 }).startAll();
  const log = await logs.leading();
  const chain = new AppendChain();
  const sent = [send(log, 'a', { chain }), send(log, value, { chain, ...options }), send(log, 'c', { chain })];
  expect(await logs.settled(Promise.all([...sent, send(log, 'other', {})]))).toEqual(['ok', code, 'not-applied', 'ok']);
  expect(await logs.settled(send(log, 'later', { chain }))).toBe('not-applied');
  expect(await valuesIn(log)).toEqual(['0 a', '1 other']);
  await logs.stop();
});

test('ends a chain that Raft refuses, and one whose term is over', async () => {
  const logs = await new Logs('chain').startAll();
  const at = await logs.leader();
  const [log, other] = [logs.logs[at]!, logs.logs[(at + 1) % 3]!];
  const [refused, earlier] = [new AppendChain(), new AppendChain()];
  expect(await logs.settled(send(log, 'a', { chain: earlier }))).toBe('ok');
  logs.cutOff((at + 1) % 3);
  const transfer = log.member.transfer(other.member.self).catch(() => {});
  expect(await logs.settled(send(log, 'b', { chain: refused }))).toBe('not-leader');
  await logs.settled(transfer);
  expect(await logs.settled(send(log, 'c', { chain: refused }))).toBe('not-applied');
  logs.heal();
  await logs.settle();
  await logs.settled(log.member.transfer(other.member.self));
  await logs.settled(other.member.transfer(log.member.self));
  expect(await logs.settled(send(log, 'd', { chain: earlier }))).toBe('not-applied');
  await logs.stop();
});
