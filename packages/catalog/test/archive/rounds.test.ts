import { setImmediate as nextTurn } from 'node:timers/promises';
import { BucketError } from '@commitlog/bucket';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { Rounds, type RoundsComponents } from '../../src/archive/rounds.js';

it('reports a denied deletion of old claims until a later round succeeds', async () => {
  const clock = new SimulatedClock();
  let [round, isDenied] = [0, true];
  const claims = {
    read: async () => ({ record: { round } }),
    async noteAddresses() {},
    async renew() {
      round += 1;
      if (isDenied) throw new BucketError('settings', 's3://acme', 'deletion is denied');
    },
  };
  const rounds = new Rounds(5000, {
    claims,
    clock,
    use: { isInUse: async () => true },
    holds: { async update() {} },
    bucket: { isOpen: true, async open() {} },
    isLeader: () => true,
    async sweep() {},
    logger: { warn() {} },
    signal: new AbortController().signal,
  } as unknown as RoundsComponents);
  const problemAfter = async (checks: number) => {
    for (let check = 0; check < checks; check += 1) {
      clock.advance(1000);
      await nextTurn();
    }
    return rounds.problem;
  };
  void rounds.run();
  expect(await problemAfter(6)).toContain('denied');
  expect(await problemAfter(3)).toContain('denied');
  isDenied = false;
  expect(await problemAfter(3)).toBeUndefined();
});
