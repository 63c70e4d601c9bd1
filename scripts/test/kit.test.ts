import { describe, expect, it } from 'vitest';
import { integer, operands, parseFlags, someOf, toggle } from '../kit/flags.js';
import { forEachNumber } from '../kit/load.js';
import { median, percentile } from '../kit/statistics.js';

describe('flags', () => {
  const table = {
    roundMs: integer({ min: 0, max: 10, default: 3 }),
    systems: someOf(['etcd', 'nats']),
    keep: toggle,
    names: operands('[NAME…]', ['kill']),
  };

  it('have defaults', () => {
    expect(parseFlags(table, [])).toEqual({ roundMs: 3, systems: undefined, keep: false, names: [], json: false });
  });

  it('take the last value, and each listed name once', () => {
    const args = ['--round-ms=5', '--round-ms=0', '--systems', 'nats, etcd,nats', '--keep', 'kill', '--json'];
    const expected = { roundMs: 0, systems: ['nats', 'etcd'], keep: true, names: ['kill'], json: true };
    expect(parseFlags(table, args)).toEqual(expected);
  });

  it.each([
    ['--round-ms=11', '--round-ms must be an integer from 0 to 10, got "11"'],
    ['--systems=etcd,redis', '--systems must list some of etcd, nats, separated by commas, got "redis"'],
    ['pause', 'expected names of kill, got pause'],
    ['--names=kill', "Unknown option '--names'"],
  ])('refuse %s', (argument, message) => {
    expect(() => parseFlags(table, [argument])).toThrow(message);
  });

  it('refuse an operand if the table has none', () => {
    expect(() => parseFlags({}, ['kill'])).toThrow("Unexpected argument 'kill'");
  });
});

it('a median and a percentile are measured values', () => {
  expect([median([100, 9, 20]), median([100, 9])]).toEqual([20, 100]);
  const values = Array.from({ length: 200 }, (_, at) => 200 - at);
  expect([50, 99, 100].map((percent) => percentile(values, percent))).toEqual([100, 198, 200]);
});

it('callers share the numbers', async () => {
  const handled: string[] = [];
  await forEachNumber({ count: 3, inFlight: 2 }, async (number, caller) => handled.push(`${number} by ${caller}`));
  expect(handled).toEqual(['0 by 0', '1 by 1', '2 by 0']);
});
