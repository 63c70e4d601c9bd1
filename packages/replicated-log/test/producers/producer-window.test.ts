import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { batchesMax, type ProducerBatch, ProducerWindow } from '../../src/producers/producer-window.js';

test('keeps its batches when several windows continue the same one', async () => {
  const step = fc.record({ back: fc.constantFrom(1, 1, 1, 2), count: fc.integer({ min: 1, max: 500 }) });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 150, maxLength: 200 }), (steps) => {
      const all = [{ window: ProducerWindow.empty, batches: [] as ProducerBatch[] }];
      for (const { back, count } of steps) {
        const { window, batches } = all.at(-back) ?? all[0]!;
        const sequence = window.nextSequence;
        const batch = { sequence, count, baseOffset: sequence, term: 1, appendTime: all.length };
        all.push({ window: window.with(batch), batches: [...batches, batch].slice(-batchesMax) });
      }
      for (const { window, batches } of all) expect([...window]).toEqual(batches);
    }),
    { numRuns: 3 },
  );
});
