import type { CatalogLog } from '@commitlog/catalog';
import { encodeBatch, nullHeader } from '@commitlog/record';
import { expect, it } from 'vitest';
import { requireContentType } from '../../src/requests/admission.js';

it('accepts a tombstone in a JSON log, but no other empty value', () => {
  const log = { name: 'orders', stream: { contentType: 'application/json' } } as CatalogLog;
  const value = Buffer.alloc(0);
  const batch = encodeBatch([{ key: Buffer.from('ann'), value, headers: [{ key: nullHeader, value }] }]);
  expect(() => requireContentType(log, batch)).not.toThrow();
  expect(() => requireContentType(log, encodeBatch([{ value }]))).toThrow('takes only JSON');
});
