import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ApiError, defaultLog, isLogName, requireInteger, requireLogName, requireOffset } from '../src/index.js';

/** Returns the result, or the code of the error. */
function outcomeOf(work: () => unknown): unknown {
  try {
    return work();
  } catch (error) {
    return error instanceof ApiError ? error.code : error;
  }
}

describe('requireLogName', () => {
  it.each([
    'a',
    '0',
    'orders',
    'Orders_2026-11.eu',
    '_schemas',
    'x'.repeat(249),
    'shops/eu/orders',
    `${'x'.repeat(127)}/`.repeat(4).slice(0, -1),
  ])('accepts %s', (name) => {
    expect(requireLogName(name)).toBe(name);
  });

  it('returns the default log for an empty name', () => {
    expect(requireLogName('')).toBe(defaultLog);
  });

  it.each(['-a/b', '/orders', 'orders/', 'a//b', 'a/../b', 'a/.b', `a/${'x'.repeat(250)}`, `${'x/'.repeat(256)}x`])(
    'refuses %s',
    (name) => {
      expect(outcomeOf(() => requireLogName(name))).toBe('INVALID_LOG_NAME');
    },
  );

  it('accepts only parts that are valid file names on every system', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 200 }), (name) => {
        const isPlain = /^(?!.*\.\.)\w[\w.-]{0,248}(\/[\w-][\w.-]{0,248})*$/.test(name);
        expect(isLogName(name)).toBe(isPlain);
        expect(outcomeOf(() => requireLogName(name))).toBe(
          name === '' ? defaultLog : isPlain ? name : 'INVALID_LOG_NAME',
        );
      }),
    );
  });

  it('truncates a long name in its error', () => {
    expect(() => requireLogName('/'.repeat(1_000_000))).toThrow(/^.{0,400}$/);
  });
});

describe('64-bit numbers of requests', () => {
  it('are converted exactly, or refused', async () => {
    await fc.assert(
      fc.property(fc.bigInt(-(2n ** 64n), 2n ** 64n), (value) => {
        const isSafe = value >= 0n && value <= BigInt(Number.MAX_SAFE_INTEGER);
        expect(outcomeOf(() => BigInt(requireOffset(value)))).toBe(isSafe ? value : 'INVALID_OFFSET');
      }),
    );
  });

  it('are refused out of range, with the name of the field', () => {
    expect(requireInteger('last', 5n, 0, 5)).toBe(5);
    expect(requireInteger('time_ms', -5n, -10)).toBe(-5);
    for (const value of [-1n, 6n, 2n ** 63n]) {
      expect(() => requireInteger('last', value, 0, 5)).toThrow(`last must be an integer from 0 to 5, got ${value}`);
    }
  });
});
