import { spawn } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { engineOptions } from '../../src/node/engine.js';

/** Fills its heap, and then stays idle. */
const program = `
  const kept = Array.from({ length: 300_000 }, (_, at) => ({ at }));
  setInterval(() => kept.length, 100);
`;

/** By default, V8 waits 30 s before the first of these collections, and 8 s between them. */
const shortDelays = ['--gc-memory-reducer-start-delay-ms=500', '--memory-reducer-delay-ms=500'];

/** Starts the program, and counts the collections that V8 makes to shrink its heap. */
function shrinksWith(options: readonly string[]): () => number {
  const child = spawn(process.execPath, [...options, ...shortDelays, '--trace-gc', '--eval', program]);
  onTestFinished(() => void child.kill());
  let trace = '';
  child.stdout.on('data', (data) => {
    trace += data;
  });
  return () => {
    expect(child.exitCode).toBeNull();
    return trace.split('(reduce)').length - 1;
  };
}

it('an idle process makes none of the collections that discard optimized code', { timeout: 150_000 }, async () => {
  const ofAgent = shrinksWith(engineOptions);
  const byDefault = shrinksWith(engineOptions.filter((option) => !option.includes('reducer')));
  await expect.poll(byDefault, { timeout: 120_000 }).toBeGreaterThan(1);
  expect(ofAgent()).toBe(0);
});
