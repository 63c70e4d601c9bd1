import { ApiError, toStatus } from '@commitlog/api';
import type { ForwardedCall } from '@commitlog/cluster';
import { expect, it } from 'vitest';
import { ForwardedAppends } from '../../src/requests/forwarded-appends.js';

/** A call to another node. The test sends the responses. */
function callWith(written: unknown[], responses: AsyncIterable<unknown>): ForwardedCall {
  const stream = {
    write: async (request: unknown) => void written.push(request),
    end() {},
    unsentBytes: 0,
    [Symbol.asyncIterator]: () => responses[Symbol.asyncIterator](),
  };
  const client = { append: () => stream, appendMany: () => stream };
  return { channel: { client: () => client }, settings: {}, release() {} } as unknown as ForwardedCall;
}

const batch = Buffer.alloc(0);
const refusedWith = (message: string) => ({
  $case: 'error' as const,
  value: toStatus(new ApiError('UNAVAILABLE', message)),
});
const messageOf = (appended: Promise<unknown>) => appended.catch(({ message }: ApiError) => message);

it('a log without a response does not hold up the others', async () => {
  const written: { readonly number: bigint }[] = [];
  async function* responses() {
    yield { number: 2n, result: refusedWith('second') };
    await new Promise(() => {});
  }
  const appends = new ForwardedAppends(callWith(written, responses()), { isNumbered: true });
  void appends.append('stuck', batch);
  expect(await messageOf(appends.append('other', batch))).toBe('second');
  expect(written.map(({ number }) => number)).toEqual([1n, 2n]);
});

it('a node of an earlier release answers in the order of the requests', async () => {
  const written: unknown[] = [];
  async function* responses() {
    yield { result: refusedWith('first') };
    yield { result: refusedWith('second') };
  }
  const appends = new ForwardedAppends(callWith(written, responses()), { isNumbered: false });
  const both = [appends.append('one', batch), appends.append('two', batch)];
  expect(await Promise.all(both.map(messageOf))).toEqual(['first', 'second']);
  expect(written).toEqual([
    { log: 'one', batch },
    { log: 'two', batch },
  ]);
  // The stream has ended.
  await expect(appends.append('one', batch)).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
});
