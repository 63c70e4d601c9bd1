import { setImmediate as nextTurn } from 'node:timers/promises';
import { BucketWorld } from '@commitlog/backup/sim/bucket-world.js';
import { completeRun } from '@commitlog/backup/sim/scenarios.js';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { sleep } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { typed } from '../../command-line.js';

it('warns of the first retry and of each stall, and waits longer for a slow answer', async () => {
  const world = new BucketWorld(1, nextTurn);
  await completeRun(world);
  const { clock, objects } = world;
  const bucket = new SimulatedBucket({ objects }, { clock, random: new SeededRandom(1) });
  const list = bucket.list.bind(bucket);
  const waiting = new Promise<void>((resolve) => {
    bucket.list = async (options) => {
      resolve();
      if (options?.prefix === 'lists/') await sleep(35_000, clock, options.signal);
      return await list(options);
    };
  });
  const command = typed(['log', 'verify', bucket.url], { clock, openBucket: async () => bucket });
  // The command loads its modules in real time.
  await Promise.race([waiting, command]);
  const { status, err } = await world.run(command);
  expect(err.trimEnd().split('\n')).toEqual([
    expect.stringContaining('waiting up to 15 minutes for s3://simulated/lists/: no complete answer within 10000 ms'),
    'commitlog: warning: still waiting for s3://simulated: no request has finished in 30 s',
    'commitlog: warning: still waiting for s3://simulated: no request has finished in 60 s',
  ]);
  expect(status).toBe(0);
});

it.each([
  [14, 0],
  [16, 2],
])('says that it waits for a server that throttles for %i minutes, and exits with %i', async (minutes, expected) => {
  const world = new BucketWorld(1, nextTurn);
  await completeRun(world);
  const { clock, objects } = world;
  const bucket = new SimulatedBucket({ objects }, { clock, random: new SeededRandom(1) });
  const waiting = new Promise<void>((resolve) => {
    bucket.faultOf = () => {
      resolve();
      return clock.monotonicMs() < minutes * 60_000 ? 'throttle' : undefined;
    };
  });
  const command = typed(['log', 'verify', bucket.url], { clock, openBucket: async () => bucket });
  await Promise.race([waiting, command]);
  const { status, err } = await world.run(command);
  const warnings = err.match(/warning: waiting up to 15 minutes for s3:\/\/simulated.*throttle/g);
  expect(warnings?.length).toBeGreaterThan(20);
  expect(warnings?.length).toBeLessThanOrEqual(31);
  expect(status).toBe(expected);
});
