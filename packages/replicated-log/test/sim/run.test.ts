import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { drawPlan } from '../../sim/plan.js';
import { runSeed } from '../../sim/run.js';

const drain = (): Promise<void> => nextTurn();

test('two runs with the same seed produce identical traces, with compaction or an archive', async () => {
  const trace = async (seed: string): Promise<string> => {
    const { traceHash, violation } = await runSeed(seed, { drain, onTrace: () => {} });
    expect(violation).toBeNull();
    return traceHash!;
  };
  const [compacted, archived] = ['0x21', '0x5eed'];
  expect(['compaction' in drawPlan(compacted), 'archive' in drawPlan(archived)]).toEqual([true, true]);
  const first = [await trace(compacted), await trace(archived)];
  expect([await trace(compacted), await trace(archived)]).toEqual(first);
  expect(first[0]).not.toBe(first[1]);
});

test('restarts a member whose failed sync shows only when all disks are filled', async () => {
  const { violation } = await runSeed('0xde65ff42', { drain });
  expect(violation).toBeNull();
});
