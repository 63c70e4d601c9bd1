import { describe, expect, it } from 'vitest';
import { decode, encode } from '../../src/grpc/codec.js';
import { logV1, manyLogsV1 } from '../../src/index.js';
import { requestsV1 } from '../../src/peer.js';

describe('a message', () => {
  it('decodes a bundle of 20,000 appends', () => {
    const messages = Array.from({ length: 20_000 }, (_, at) => ({
      number: BigInt(at + 1),
      action: { $case: 'append' as const, value: { log: `log-${at}`, batch: Buffer.alloc(70, 1) } },
    }));
    const bytes = Buffer.from(manyLogsV1.AppendManyRequests.encode({ messages }).finish());
    const again = manyLogsV1.AppendManyRequests.encode(decode(manyLogsV1.AppendManyRequests, bytes)).finish();
    expect(bytes.equals(again)).toBe(true);
  });

  it.each([
    ['empty messages', Buffer.from('5200', 'hex')],
    ['unknown fields', Buffer.from('a20600', 'hex')],
  ])('refuses a million %s before they use much memory', (_, part) => {
    const bundle = Buffer.alloc(1_000_000 * part.length, part);
    const before = process.memoryUsage().heapUsed;
    expect(() => decode(manyLogsV1.AppendManyRequests, bundle)).toThrow(/more than 262144 tags and lengths/);
    expect(process.memoryUsage().heapUsed - before).toBeLessThan(150_000_000);
  });

  it('a message keeps its bytes when others are encoded later', () => {
    const requests = ['a', 'b'.repeat(100_000), ''].map((log) => ({ offset: 7n, log }));
    const encoded = requests.map((request) => encode(logV1.ConsumeRequest, request));
    for (const [at, bytes] of encoded.entries()) {
      expect(bytes.equals(logV1.ConsumeRequest.encode(requests[at]!).finish())).toBe(true);
    }
  });

  it.each([1, 2 ** 31, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER])('encodes the number %i', (number) => {
    const response = requestsV1.MarkResponse.fromPartial({ number });
    expect(encode(requestsV1.MarkResponse, response)).toEqual(
      Buffer.from(requestsV1.MarkResponse.encode(response).finish()),
    );
  });

  it('a message that cannot be encoded leaves no bytes in the next one', () => {
    const wrong = { log: 'x'.repeat(100), offset: 2n ** 64n };
    const good = { offset: 7n, log: 'x' };
    expect(() => encode(logV1.ConsumeRequest, wrong)).toThrow(/offset.*too large/);
    expect(decode(logV1.ConsumeRequest, encode(logV1.ConsumeRequest, good))).toEqual(good);
  });

  it('accepts one trailing zero byte and refuses more', () => {
    const bytes = logV1.ConsumeRequest.encode({ offset: 7n, log: 'x' }).finish();
    const followedBy = (...rest: number[]) => decode(logV1.ConsumeRequest, Buffer.concat([bytes, Buffer.from(rest)]));
    expect(followedBy(0)).toEqual({ offset: 7n, log: 'x' });
    expect(() => followedBy(0, 0)).toThrow(/ends at byte \d+ of \d+/);
    expect(() => followedBy(0, 8, 1)).toThrow(/ends at byte/);
  });
});
