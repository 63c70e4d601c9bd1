import { getEventListeners } from 'node:events';
import { expect, it } from 'vitest';
import { untilAborted } from '../src/index.js';

const never = new Promise<never>(() => {});

it('passes on the result or the error, and leaves no listener', async () => {
  const { signal } = new AbortController();
  expect(await untilAborted(Promise.resolve(7), signal)).toBe(7);
  await expect(untilAborted(Promise.reject(new Error('failed')), signal)).rejects.toThrow('failed');
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

it('throws the reason of a signal that is aborted before or during the wait', async () => {
  const stop = new AbortController();
  const waiting = untilAborted(never, stop.signal);
  stop.abort(new Error('stopped'));
  await expect(waiting).rejects.toThrow('stopped');
  await expect(untilAborted(never, stop.signal)).rejects.toThrow('stopped');
});

it('handles an error that comes after the abort', async () => {
  const late = Promise.reject(new Error('late'));
  // An unhandled rejection would fail the run.
  await expect(untilAborted(late, AbortSignal.abort(new Error('stopped')))).rejects.toThrow('stopped');
});
