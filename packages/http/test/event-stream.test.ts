import { expect, it } from 'vitest';
import { pageEvents } from '../src/event-stream.js';

it.each([
  { last: Buffer.from('é'), next: 2, lineage: 'of-fork' },
  { last: Buffer.from('é').subarray(0, 1), next: 1, lineage: undefined },
])('events with $next of 2 records have the lineage $lineage', ({ last, next, lineage }) => {
  const page = { id: 'id', contentType: 'text/plain', next: 2, lineage: 'of-fork', isAtEnd: true, isClosed: false };
  const events = pageEvents({ ...page, values: [Buffer.from('a'), last] }, 0, false)!;
  expect(events).toMatchObject({ next, lineage });
  expect(events.bytes.includes('of-fork')).toBe(lineage !== undefined);
});

it('continues at a record that it has held back, also before offsets without records', () => {
  const page = { id: 'id', contentType: 'text/plain', next: 9, isAtEnd: true, isClosed: false };
  const values = [Buffer.from('a'), Buffer.from('é').subarray(0, 1)];
  expect(pageEvents({ ...page, values, sparse: { from: 0, offsets: [1, 4] } }, 0, false)).toMatchObject({ next: 4 });
});
