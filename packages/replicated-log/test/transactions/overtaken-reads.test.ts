import { type LogPosition, origin, positionAfter, type ReadRequest, Watermark } from '@commitlog/log';
import { encodeBatch, indexOf, nextOffsetOf, recordsFrom, stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import type { ReadableLog } from '../../src/carried/carried-batches.js';
import { encodeTrim } from '../../src/entries/control-batches.js';
import { type DataSlice, decodeState, type ReadOptions } from '../../src/index.js';
import { Reader } from '../../src/read/reader.js';
import { LogState } from '../../src/state/log-state.js';
import { NewestBatches } from '../../src/state/newest-batches.js';
import { encodeMarker, type StoredMarker } from '../../src/transactions/marker.js';

const producerId = 2 ** 51;
const transaction = { id: 'a', producerId, epoch: 0, number: 1, subject: '', deadlineMs: 0 };
const page = [{ producerId, firstOffset: 1, endOffset: 2 }];

/** A member whose state changes exactly when a test says so. Its disk keeps trimmed batches. */
class Member {
  readonly state = new LogState();
  /** A read of a later batch waits, as it does in a carrier after a snapshot. */
  arrived = new Watermark(Number.MAX_SAFE_INTEGER);
  readonly #batches: Buffer[] = [];

  /** It has a plain record, and one in an open transaction. */
  constructor() {
    this.append(encodeBatch([{ value: Buffer.from('plain') }]));
    this.mark({ kind: 'begin' });
    this.append(encodeBatch([{ value: Buffer.from('aborted') }], { producerId, producerEpoch: 0, baseSequence: 0 }));
  }

  append(batch: Buffer): LogPosition {
    const { index, nextOffset: baseOffset } = this.state.applied;
    stampBatch(batch, { index: index + 1, term: 1, baseOffset, appendTime: 1 });
    this.#batches.push(batch);
    this.state.apply(batch);
    return positionAfter(batch);
  }

  mark(marker: Pick<StoredMarker, 'kind' | 'page'>): LogPosition {
    return this.append(encodeMarker({ ...transaction, ...marker }));
  }

  read(options: ReadOptions): AsyncGenerator<DataSlice> {
    const read = async ({ from, throughIndex = 0, signal }: ReadRequest & Pick<ReadOptions, 'signal'>) => {
      const { index = 0, offset = -1 } = from as { index?: number; offset?: number };
      await this.arrived.reached(index, signal);
      const found = this.#batches
        .slice(0, throughIndex)
        .find((each) => indexOf(each) >= index && nextOffsetOf(each) > offset);
      return { bytes: found ?? Buffer.alloc(0), next: { index: found ? indexOf(found) + 1 : index } };
    };
    async function* slices(request: ReadRequest): AsyncGenerator<unknown> {
      let slice = await read(request);
      for (; slice.bytes.length > 0; slice = await read({ ...request, from: slice.next })) yield slice;
    }
    const { state } = this;
    const log = { start: origin, read, slices } as unknown as ReadableLog;
    const [group, committed] = [{ read: async () => 0 }, new Watermark(state.applied.index)];
    return new Reader({ log, state, group, committed, newest: new NewestBatches(), reportDamage() {} }).batches(
      options,
    );
  }
}

async function valuesOf(slices: AsyncIterable<DataSlice>): Promise<string[]> {
  const values: string[] = [];
  for await (const { bytes } of slices) for (const { value } of recordsFrom(bytes, 0)) values.push(`${value}`);
  return values;
}

test.each<ReadOptions['from']>(['start', 'end', { last: 1 }])(
  'a trim just after a read from %o has begun reveals no aborted record',
  async (from) => {
    const member = new Member();
    const values = valuesOf(member.read({ from }));
    member.append(encodeTrim(member.mark({ kind: 'abort' })));
    member.append(encodeBatch([{ value: Buffer.from('later') }]));
    expect(await values).toEqual(['later']);
  },
);

test('a read ends early if a snapshot names a page that has not arrived', async () => {
  const [leader, follower] = [new Member(), new Member()];
  for (const member of [leader, follower]) member.mark({ kind: 'abort' });
  leader.mark({ kind: 'abort', page });
  const slices = follower.read({ from: 'start' });
  await slices.next();
  follower.state.resume({ ...decodeState(leader.state.encode()), applied: follower.state.applied });
  expect(await valuesOf(slices)).toEqual([]);
});

test('the signal ends a read that waits for a page', async () => {
  const member = new Member();
  const { index } = member.mark({ kind: 'abort' });
  member.mark({ kind: 'abort', page });
  member.arrived = new Watermark(index);
  const reading = new AbortController();
  const values = valuesOf(member.read({ from: { offset: 1 }, signal: reading.signal }));
  setImmediate(() => reading.abort(new Error('enough')));
  await expect(values).rejects.toThrow('enough');
}, 1000);
