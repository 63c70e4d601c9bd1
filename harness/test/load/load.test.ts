import { expect, it } from 'vitest';
import { Ledger } from '../../load/ledger.js';
import { Load } from '../../load/load.js';

it('numbers the records of each key in turn, and notes their outcomes', async () => {
  const [load, ledger] = [new Load(), new Ledger()];
  const outcomes = [undefined, 'refused', 'optional', 'acknowledged'] as const;
  let batches = 0;
  const send = async () => {
    if (batches === outcomes.length - 1) load.abort();
    return outcomes[batches++];
  };
  load.write({ ledger, keys: ['a', 'b'], recordsPerBatch: 2, pauseMs: 1, send });
  await load.acknowledge(4);
  await load.stop();
  const idsOf = (outcome: 'acknowledged' | 'refused' | 'optional') =>
    ledger.records(outcome).map(({ key, number }) => `${key}${number}`);
  expect(idsOf('acknowledged')).toEqual(['a0', 'a1', 'b2', 'b3']);
  expect([idsOf('refused'), idsOf('optional')]).toEqual([
    ['b0', 'b1'],
    ['a2', 'a3'],
  ]);
});

it('ends all programs and all waits when one program fails', async () => {
  const load = new Load();
  load.repeat(60_000, async () => {});
  load.write({ ledger: new Ledger(), keys: ['a'], send: () => Promise.reject(new Error('no leader')) });
  await expect(load.acknowledge(1)).rejects.toThrow('no leader');
  expect(load.stopped.aborted).toBe(true);
  await expect(load.stop()).rejects.toThrow('no leader');
});
