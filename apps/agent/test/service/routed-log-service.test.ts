import type { CallContext } from '@commitlog/api';
import { compressBatch, encodeBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { RoutedLogService } from '../../src/service/routed-log-service.js';

it.each([
  ['a client without the permission `join`', 4, 'PERMISSION_DENIED', '"ann" may not join the consumer group "billing"'],
  [
    'while a node runs an older release',
    3,
    'FAILED_PRECONDITION',
    'consumer groups need all nodes to run this release',
  ],
])('refuses to open a producer of a consumer group for %s', async (_whom, protocol, code, message) => {
  const service = new RoutedLogService({ protocol: () => protocol } as never);
  const principal = { kind: 'client', subject: 'ann' };
  const opening = service.openProducer({ log: '', name: 'input', group: 'billing' }, {
    ...{ principal, mayUse: () => false },
  } as unknown as CallContext);
  await expect(opening).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
});

it('refuses compressed batches until all nodes know them', async () => {
  const batch = compressBatch(encodeBatch([{ value: Buffer.alloc(1000) }]));
  const main = { answerAppend: () => ({ result: { $case: 'appended' } }) };
  const resultUnder = async (protocol: number) => {
    const service = new RoutedLogService({ protocol: () => protocol, main } as never);
    return (await service.openAppends({} as CallContext).append({ log: '', batch })).result;
  };
  expect(await resultUnder(7)).toMatchObject({ value: { message: expect.stringContaining('need all nodes') } });
  expect(await resultUnder(8)).toEqual({ $case: 'appended' });
});
