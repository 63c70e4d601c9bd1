import type { Session } from '@commitlog/broker';
import type { CatalogEntry } from '@commitlog/catalog';
import { encodeBatch, encodeBlank, stampBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { followPages } from '../../src/http/stream-pages.js';

it('live pages cover the offsets of blanks, which count towards their size', async () => {
  const stored = [encodeBlank(2), encodeBatch([{ value: Buffer.from('a') }]), encodeBlank(3), encodeBlank(1)];
  for (const [at, baseOffset] of [0, 2, 3, 6].entries()) {
    stampBatch(stored[at]!, { index: at + 1, term: 1, baseOffset, appendTime: 1 });
  }
  const session: Pick<Session, 'read'> = {
    async *read() {
      yield { bytes: Buffer.concat(stored), nextOffset: 7, endOffset: 7 };
    },
  };
  const entry = { log: { name: 'a', id: 'a' } } as CatalogEntry;
  const pages = [];
  for await (const page of followPages(session, entry, { from: 1, bytesMax: 100 })) pages.push(page);
  expect(pages).toMatchObject([
    { values: [Buffer.from('a')], next: 6, sparse: { from: 1, offsets: [2] } },
    { values: [], next: 7, sparse: { from: 6, offsets: [] } },
  ]);
});
