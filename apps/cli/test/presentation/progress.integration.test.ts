import type { Clock } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { Progress } from '../../src/presentation/progress.js';
import { outputInto } from '../command-line.js';

function clockAt(read: () => number): Clock {
  return { monotonicMs: read, wallMs: read, after: () => ({ cancel: () => {} }) };
}

it('updates a terminal at most every 100 ms, and erases the line at the end', () => {
  const shown: Buffer[] = [];
  let nowMs = 0;
  const progress = new Progress(
    outputInto(shown, { isTerminal: true }),
    clockAt(() => nowMs),
  );
  for (const [atMs, percent] of [
    [0, 25],
    [99, 50],
    [100, 75],
  ] as const) {
    nowMs = atMs;
    progress.show(() => `verifying: ${percent} %`);
  }
  progress.end();
  expect(Buffer.concat(shown).toString().split('\r\u001b[K')).toEqual(['', 'verifying: 25 %', 'verifying: 75 %', '']);
});

it('writes nothing to a pipe', () => {
  const shown: Buffer[] = [];
  const progress = new Progress(
    outputInto(shown),
    clockAt(() => 0),
  );
  progress.show(() => 'verifying');
  progress.end();
  expect(shown).toEqual([]);
});

it('neither draws nor erases while the job is in the background', () => {
  const shown: Buffer[] = [];
  let nowMs = 0;
  const output = { ...outputInto(shown, { isTerminal: true }), isInBackground: () => nowMs !== 100 };
  const progress = new Progress(
    output,
    clockAt(() => nowMs),
  );
  for (nowMs of [0, 100, 200]) progress.show(() => `at ${nowMs}`);
  progress.end();
  expect(Buffer.concat(shown).toString()).toBe('\r\u001b[Kat 100');
});
