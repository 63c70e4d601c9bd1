import { expect } from 'vitest';

/** Vitest compares byte arrays element by element and key by key: seconds for a megabyte. */
function areBytesEqual(one: unknown, other: unknown): boolean | undefined {
  const isSameClass = one instanceof Uint8Array && other instanceof Uint8Array && one.constructor === other.constructor;
  return isSameClass ? Buffer.compare(one, other) === 0 : undefined;
}

// This file runs again for each test file of a worker, and Vitest keeps every tester.
const isAdded = Symbol.for('commitlog.areBytesEqual');
if (!(isAdded in globalThis)) expect.addEqualityTesters([areBytesEqual]);
Object.assign(globalThis, { [isAdded]: true });
