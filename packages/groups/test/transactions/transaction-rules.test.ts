import { expect, it } from 'vitest';
import { initialized, opened, requireProducer, resumed, timedOut } from '../../src/transactions/transaction-rules.js';

const request = { id: 'app', subject: 'alice', timeoutMs: 1000 };
const context = { wallMs: 0, newProducerId: () => 2 };
const at = (epoch: number) => ({ ...request, producerId: 1, epoch, number: 4, usedMs: 0 });

it('answers a repeated init of a running producer with the same epoch', () => {
  const current = { producerId: 1, epoch: 3 };
  const first = initialized(at(3), { ...request, current }, context);
  expect(first.epoch).toBe(4);
  expect(initialized(first, { ...request, current }, context)).toBe(first);
  expect(() => initialized(first, { ...request, subject: 'bob', current }, context)).toThrow('expected the epoch 4');
});

it('forgets the previous epoch when a new producer takes the id', () => {
  const current = { producerId: 1, epoch: 3 };
  const taken = initialized(timedOut(opened(at(3), 0), context.newProducerId), request, context);
  expect(() => initialized(taken, { ...request, current }, context)).toThrow('expected the epoch 5');
});

it('continues an exhausted epoch with a new producer id', () => {
  expect(initialized(at(32_765), request, context)).toMatchObject({ producerId: 1, epoch: 32_766 });
  expect(initialized(at(32_766), request, context)).toMatchObject({ producerId: 2, epoch: 0, number: 4 });
  const aborted = timedOut(opened(at(32_766), 0), context.newProducerId);
  expect(aborted).toMatchObject({ producerId: 2, epoch: 0, unfinished: { producerId: 1, epoch: 32_766 } });
  expect(() => requireProducer(aborted, at(32_766))).toThrow(expect.objectContaining({ code: 'fenced' }));
  expect(initialized(aborted, { ...request, current: at(32_766) }, context)).toMatchObject({ producerId: 2, epoch: 0 });
  expect(resumed(aborted, at(32_766))).toMatchObject({ producerId: 1, epoch: 32_766 });
});
