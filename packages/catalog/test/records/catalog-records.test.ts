import { expect, it } from 'vitest';
import { decodeLog } from '../../src/records/catalog-records.js';

const decoded = (record: object): unknown =>
  decodeLog({ key: 'logs/id', value: Buffer.from(JSON.stringify(record)), createRevision: 1, modRevision: 1 });

it('keeps unknown fields and refuses invalid ones, also once the schema is compiled', () => {
  for (let at = 0; at < 1500; at += 1) {
    const settings = { replicas: 3, retention: { later: 1 }, later: 2 };
    const stream = { contentType: 'text/plain', later: 3 };
    const record = { name: `log-${at}`, group: 'g', state: 'created', createdMs: at, settings, stream, later: 4 };
    expect(decoded(record)).toStrictEqual({ id: 'id', ...record });
  }
  const settings = { replicas: 3, retention: {} };
  expect(() => decoded({ name: 'a', group: 'g', state: 'other', createdMs: 0, settings })).toThrow('state');
});
