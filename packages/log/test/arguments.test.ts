import { encodeBatch, stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { World } from './world.js';

function stampedAt(index: number): Buffer {
  const batch = encodeBatch([{ value: Buffer.from('tea') }]);
  stampBatch(batch, { index, term: 1, baseOffset: index - 1, appendTime: 1 });
  return batch;
}

test('appends all batches of a list that changes while the call waits', async () => {
  await using log = await new World().open();
  const truncated = log.truncateAfter(0);
  const list = [stampedAt(1), stampedAt(2)];
  const appended = log.appendStamped(list);
  list.pop();
  await truncated;
  expect(await appended).toMatchObject({ index: 2 });
});

test('rejects a list of batches that contains undefined', async () => {
  await using log = await new World().open();
  await expect(log.appendStamped([undefined as never])).rejects.toMatchObject({ code: 'invalid-batch' });
});
