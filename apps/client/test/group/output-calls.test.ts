import { TaskLimit } from '@commitlog/runtime';
import { expect, test } from 'vitest';
import { callOutput } from '../../src/group/results/output-calls.js';
import { SeededRandom, VirtualClock } from '../append/network.js';

test('calls to a partition without a quorum do not keep the limit filled', async () => {
  const clock = new VirtualClock();
  const never = () => new Promise<never>(() => {});
  const components = {
    world: { clock, random: new SeededRandom(1), openProducer: never, get: never },
    calls: { open: new TaskLimit(2), append: new TaskLimit(2) },
    onError() {},
    fail() {},
  };
  const worker = { owned: async () => true, isEnding: false };
  const written: (string | undefined)[] = [];
  const write = async (log: string, ms: number): Promise<void> => {
    const call = () => new Promise<string>((resolve) => void clock.after(ms, () => resolve(log)));
    written.push(await callOutput({ log, kind: 'append' }, worker, components, call));
  };
  void Promise.all([write('out/0', 20_000), write('out/0', 20_000), write('out/1', 1)]);

  await clock.pass(900);
  expect(written).toEqual([]);
  await clock.pass(200);
  expect(written).toEqual(['out/1']);
  await clock.pass(20_000);
  expect(written).toEqual(['out/1', 'out/0', 'out/0']);
});
