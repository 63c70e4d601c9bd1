import { nodeRandom } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { isAllThere } from '../../src/bench/consume.js';
import { Payload } from '../../src/bench/payload.js';

/** A log that contains these values. */
function logOf(values: readonly Uint8Array[]): Parameters<typeof isAllThere>[0][number]['log'] {
  const batches = async function* () {
    for (const value of values) yield { records: [{ value }] };
  };
  return { read: () => ({ batches }) } as unknown as Parameters<typeof isAllThere>[0][number]['log'];
}

const payload = new Payload(64, nodeRandom);
const others = new Payload(64, nodeRandom).make(1);
const [first, second, third] = [payload.make(0), payload.make(1), payload.make(2)];
const spoilt = Buffer.from(second);
spoilt[40]! ^= 1;

it.each<[string, Uint8Array[], boolean]>([
  ['all records', [first, second, third], true],
  ['all records and those of other clients', [first, others, second, Buffer.from('x'), third], true],
  ['one missing', [first, third], false],
  ['the last one missing', [first, second], false],
  ['one twice', [first, second, second, third], false],
  ['another order', [second, first, third], false],
  ['an altered record', [first, spoilt, third], false],
])('verifies a log with %s', async (_, values, expected) => {
  const ranges = [{ log: logOf(values), from: 'start', limit: values.length }] as const;
  expect(await isAllThere(ranges, { payload, from: 0, records: 3 }, new AbortController().signal, () => {})).toBe(
    expected,
  );
});
