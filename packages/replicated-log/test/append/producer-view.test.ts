import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ProducerView } from '../../src/append/producer-view.js';
import type { Producer } from '../../src/producers/producer.js';
import { ProducerTable } from '../../src/producers/producer-table.js';

const step = fc.record({ kind: fc.constantFrom('open', 'open', 'append', 'apply', 'rebuild'), pick: fc.nat(30) });
const shown = (producer?: Producer): string => JSON.stringify(producer && [producer, [...producer.batches]]);

test('equals a table with all proposals, however many of them are applied', async () => {
  const steps = fc.array(step, { minLength: 100, maxLength: 120 });
  const property = fc.property(steps, fc.constantFrom(1, 3, 18), (all, max) => {
    const [applied, future] = [new ProducerTable(max), new ProducerTable(max)];
    const flight: ((target: ProducerTable | ProducerView) => void)[] = [];
    let view = new ProducerView(applied);
    const propose = (change: (typeof flight)[number]): void => {
      flight.push(change);
      for (const target of [view, future]) change(target);
    };
    for (const [at, { kind, pick }] of all.entries()) {
      const owner = { subject: 'ann', name: pick === 0 ? '' : `${pick}` };
      const holder = [...future].find(({ name }) => name !== '' && name === owner.name);
      expect([view.named(owner)?.id, future.named(owner)?.id]).toEqual([holder?.id, holder?.id]);
      const registration = future.opening(owner);
      const sender = [...future][pick % future.size];
      if (kind === 'open') propose((target) => target.opened(registration, at + 1));
      else if (kind === 'apply') for (const change of flight.splice(0, pick % 6)) change(applied);
      else if (kind === 'rebuild') {
        view = new ProducerView(applied);
        for (const change of flight) change(view);
      } else if (sender !== undefined) {
        const batch = { sequence: sender.batches.nextSequence, count: 1, baseOffset: at, term: 1, appendTime: at };
        propose((target) => target.appended(sender.id, sender.epoch, batch));
      }
      const listed = (source: ProducerTable | ProducerView): string => all.map((_, id) => shown(source.get(id))).join();
      expect(listed(view)).toBe(listed(future));
    }
  });
  await fc.assert(property, { numRuns: 15, seed: 1 });
});
