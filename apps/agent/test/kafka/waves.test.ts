import { setImmediate } from 'node:timers/promises';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { Waves } from '../../src/kafka/waves.js';

function wavesWith(batches: number) {
  const clock = new SimulatedClock();
  const waves = new Waves({ clock, signal: new AbortController().signal });
  const answers: (() => void)[] = [];
  for (let at = 0; at < batches; at += 1) waves.add(new Promise<void>((resolve) => answers.push(resolve)));
  const started: string[] = [];
  const request = async (name: string) => {
    await waves.next();
    started.push(name);
  };
  return { clock, answers, started, request };
}

it('starts requests at once while few batches are unanswered', async () => {
  const { started, request } = wavesWith(5);
  await request('a');
  expect(started).toEqual(['a']);
});

it('starts waiting requests together, and in order', async () => {
  const { answers, started, request } = wavesWith(40);
  const requests = [request('a'), request('b')];
  await setImmediate();
  expect(started).toEqual([]);
  for (const answer of answers) answer();
  await Promise.all(requests);
  expect(started).toEqual(['a', 'b']);
});

it('starts a request after a second although earlier batches hang', async () => {
  const { clock, started, request } = wavesWith(40);
  const waiting = request('a');
  clock.advance(1000);
  await waiting;
  expect(started).toEqual(['a']);
});
