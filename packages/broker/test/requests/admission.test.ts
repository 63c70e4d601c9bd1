import { featuresOf, protocolNumbers } from '@commitlog/api/peer';
import type { CatalogLog } from '@commitlog/catalog';
import { encodeBatch, nullHeader } from '@commitlog/record';
import { expect, it } from 'vitest';
import { requireContentType } from '../../src/requests/admission.js';

it('refuses a tombstone in a JSON log until all nodes return it as null', () => {
  const log = { name: 'orders', stream: { contentType: 'application/json' } } as CatalogLog;
  const value = Buffer.alloc(0);
  const batch = encodeBatch([{ key: Buffer.from('ann'), value, headers: [{ key: nullHeader, value }] }]);
  const checkUnder = (protocol: number) => () =>
    requireContentType(
      log,
      batch,
      featuresOf(() => protocol),
    );
  expect(checkUnder(protocolNumbers.compaction - 1)).toThrow('takes only JSON');
  expect(checkUnder(protocolNumbers.compaction)).not.toThrow();
});
