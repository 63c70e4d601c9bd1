import { batchBytesMaxDefault, type RecordInput, scheduleHeaders } from '@commitlog/record';
import { expect, it } from 'vitest';
import { scheduleLimits } from '../src/index.js';
import { cron, due, nowMs, TestSchedule } from './test-schedule.js';

/** JSON doubles each quote, and the euro sign has three bytes. */
const longIds = (count: number, character: '"' | '€'): string[] =>
  Array.from({ length: count }, (_, at) => {
    const repeats = Math.floor((scheduleLimits.idBytes - 4) / Buffer.byteLength(character));
    return String(at).padStart(4, '0') + character.repeat(repeats);
  });

function largestRecord(id: string): RecordInput {
  const otherBytes = 24 + Buffer.byteLength(id) + 6 + scheduleHeaders.at.length + 1;
  return due(id, Buffer.alloc(scheduleLimits.recordBytes - otherBytes));
}

it.each<[string, () => RecordInput[]]>([
  ['the largest records', () => longIds(2, '"').map((id) => largestRecord(id))],
  ['ids that JSON escapes', () => longIds(2100, '"').map((id) => due(id))],
  ['ids with wide characters', () => longIds(2100, '€').map((id) => due(id))],
  [
    'crons that JSON escapes',
    () => Array.from({ length: 900 }, (_, at) => cron(`${at}`, `*${'\v'.repeat(240)}* * * *`)),
  ],
])('fits the copies, notes and deliveries of %s into batches of 1 MiB', async (_, recordsOf) => {
  const test = new TestSchedule();
  const inputs = recordsOf();
  test.append(...inputs);
  expect((await test.snapshot()).size).toBe(inputs.length);
  while (!(await test.deliver(nowMs + 60_000)));
  expect(test.delivered).toHaveLength(inputs.length);
  const sizes = [test.log, ...test.partitions].flatMap(({ batches }) => batches.map(({ length }) => length));
  expect(Math.max(...sizes)).toBeLessThanOrEqual(batchBytesMaxDefault);
});

it('refuses a record that is one byte larger', () => {
  const largest = largestRecord('a');
  const larger = { ...largest, value: Buffer.alloc(largest.value.length + 1) };
  expect(() => new TestSchedule().append(larger)).toThrow('at most 1040000 bytes, got 1040001');
});
