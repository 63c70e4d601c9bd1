import { setImmediate as nextTurn } from 'node:timers/promises';
import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { WritePromises } from '../../src/append/write-promises.js';

/** Unlike a handler, this does not count as awaiting. */
const isPending = (promise: Promise<unknown>) => inspect(promise).includes('<pending>');

test('settles a write once it has ended, unless it failed unawaited behind an open one', async () => {
  const step = fc.record({ action: fc.constantFrom('begin', 'succeed', 'fail', 'await'), at: fc.nat(5) });
  const property = fc.property(fc.array(step, { maxLength: 30 }), async (steps) => {
    const promises = new WritePromises();
    const writes = [] as (PromiseWithResolvers<void> & { given: Promise<void>; end?: string; isAwaited?: true })[];
    for (const { action, at } of steps) {
      const write = writes[at];
      if (action === 'begin') {
        const work = Promise.withResolvers<void>();
        const given = promises.handOut(work.promise);
        (given as Promise<void> & { allowRejection(): void }).allowRejection();
        writes.push({ ...work, given });
      } else if (write !== undefined && action === 'await') {
        write.isAwaited = true;
        write.given.catch(() => {});
      } else if (write !== undefined) {
        write.end ??= action;
        write[action === 'succeed' ? 'resolve' : 'reject']();
      }
      await nextTurn();
      const expected = writes.map(
        ({ end, isAwaited }, at) =>
          end === undefined || (end === 'fail' && !isAwaited && writes.slice(0, at).some((each) => !each.end)),
      );
      expect(writes.map(({ given }) => isPending(given))).toEqual(expected);
    }
  });
  await fc.assert(property, { numRuns: 300 });
});
