import { featuresOf } from '@commitlog/api/peer';
import { expect, it } from 'vitest';
import { isFencedForJson, requireStreamChange, withJsonFence, withType } from '../../src/logs/stream-change.js';
import type { CatalogLog } from '../../src/records/catalog-types.js';

it('a fence binds a leader that has missed the change to JSON, until the type changes again', () => {
  const before = { id: 'a1', name: 'orders' } as CatalogLog;
  const json = withType(before, 'application/json');
  const metadata = withJsonFence('{"sealRevision":7}', json);
  const known = [before, withType(json, 'text/plain'), { ...before, id: 'restored' }];
  expect(known.map((log) => isFencedForJson(metadata, log))).toEqual([true, false, false]);
  expect(JSON.parse(metadata).sealRevision).toBe(7);
  expect(withJsonFence(metadata, before)).toBe(metadata);
});

it.each([{ contentType: 'text/plain' }, { ttlSeconds: null }])('the change %j needs a final upgrade', (change) => {
  const [older, current] = [18, 19].map((protocol) => featuresOf(() => protocol));
  expect(() => requireStreamChange(change, older)).toThrow('upgrade');
  expect(() => requireStreamChange(change, current)).not.toThrow();
});
