import { AssignerProtocol } from 'kafkajs';
import { expect, it } from 'vitest';
import { apis, assignmentFields, subscriptionFields } from '../src/generated/fields.js';
import { decodeAssignment, decodeSubscription, errorCodes } from '../src/index.js';
import { readInt64, writeInt64 } from '../src/int64.js';
import { decodeRequest, encodeResponse } from '../src/messages/frames.js';
import type { Field } from '../src/schema.js';
import { refusalOf } from './refusal.js';
import { framed, hex, javaVectors } from './vectors/vectors.js';

/** The values of `sample` in Vectors.java. Without a version, for the fields of all versions. */
function sampleOf(fields: readonly Field[], version?: number): object {
  const present = fields.filter(
    ({ versions: [first, last] = [0, 99] }) => version === undefined || (first <= version && version <= last),
  );
  return Object.fromEntries(
    present.map(({ name, type, isArray }) => {
      const n = Buffer.from(name.toLowerCase()).reduce((sum, byte) => sum + byte) % 127;
      const numbers = { bool: n % 2 === 1, int8: n, int16: ~n, int32: n << 20, int64: -n * 2 ** 40 - 1 };
      const others = {
        float64: n / 2,
        uuid: n.toString(16).padStart(32, '0'),
        string: `ä${n}`,
        bytes: Buffer.of(n),
        records: Buffer.of(n),
      };
      const value = typeof type === 'string' ? { ...numbers, ...others }[type] : sampleOf(type, version);
      return [name, isArray ? [value] : value];
    }),
  );
}

/** Kafka 4 has removed the earlier versions. */
const oldestOfJava: Record<string, number> = {
  Produce: 3,
  CreateTopics: 2,
  DeleteTopics: 1,
  DescribeLogDirs: 1,
  DescribeConfigs: 1,
  OffsetCommit: 2,
};

it.each(Object.entries(apis))('agrees with the Java client on every version of %s', (name, api) => {
  const vectors = javaVectors('message').filter(([found]) => found === name);
  expect(vectors).toHaveLength(api.versions[1] + 1 - (oldestOfJava[name] ?? api.versions[0]));
  for (const [, text, request, response] of vectors) {
    const version = Number(text);
    const decoded = decodeRequest(hex(request), 100);
    expect(decoded).toMatchObject({ name, version, body: sampleOf(api.request, version) });
    expect(Buffer.concat(encodeResponse(decoded, sampleOf(api.response)))).toEqual(framed(hex(response)));
    expect(decodeRequest(hex(`${request}010203`), 100)).toEqual(decoded);
    expect(refusalOf(() => decodeRequest(hex(request).subarray(0, -1), 100))).toMatch('INVALID_REQUEST');
  }
});

it('has the error codes of the Java client', () => {
  expect(Object.fromEntries(javaVectors('error').map(([name, code]) => [name, Number(code)]))).toMatchObject(
    errorCodes,
  );
});

it('decodes subscriptions and assignments, and returns undefined for other bytes', () => {
  for (const [version, subscription, assignment] of javaVectors('consumer')) {
    expect(decodeSubscription(hex(subscription))).toMatchObject(sampleOf(subscriptionFields, Number(version)));
    expect(decodeAssignment(hex(assignment))).toEqual(sampleOf(assignmentFields));
  }
  const ofKafkajs = AssignerProtocol.MemberMetadata.encode({ version: 1, topics: ['a'], userData: hex() });
  expect(decodeSubscription(ofKafkajs)?.topics).toEqual(['a']);
  expect([decodeAssignment(hex()), decodeSubscription(hex('00007fffffff'))]).toEqual([undefined, undefined]);
});

it.each([
  ['a long array', '0003000100000001ffff7fffffff', 'at most 3 elements'],
  [
    'many short arrays',
    '0009000100000001ffff000000000002000000000001000000000000' + '0000000100000000',
    'at most 3 elements',
  ],
  ['many tagged fields', '0003000900000001ffff7f', 'at most 3 elements'],
  ['a long string', '0003000900000001ffff0002818002', 'at most 32767 bytes'],
  ['a string that grows when decoded', `00030001000000014000${'ff'.repeat(0x4000)}`, 'at most 32767 bytes'],
  ['an endless varint', '0003000900000001ffff808080808080', 'at most 5 bytes'],
])('refuses %s', (_, bytes, message) => {
  expect(refusalOf(() => decodeRequest(hex(bytes), 3))).toMatch(message);
});

it('skips tagged fields, and reads null', () => {
  expect(decodeRequest(hex('0003000900000001ffff010702abcd0001000000'), 3).body).toMatchObject({
    topics: null,
    allowAutoTopicCreation: true,
  });
});

it('does not copy records', () => {
  const records = [Buffer.alloc(5000, 1), Buffer.alloc(900, 2), Buffer.alloc(5000, 3)];
  const parts = encodeResponse(
    { name: 'Fetch', version: 4, correlationId: 1 },
    { responses: [{ partitions: [{ records }] }] },
  );
  expect(parts).toContain(records[2]);
  expect(Buffer.concat(parts).subarray(-10_904)).toEqual(framed(Buffer.concat(records)));
});

it.each(['7fffffffffffffff', '8000000000000000', '001fffffffffffff'])('can repeat the integer %s', (text) => {
  const written = Buffer.alloc(8);
  writeInt64(written, 0, readInt64(hex(text), 0));
  expect(written).toEqual(hex(text));
});

it('copies the bytes of a request that may wait to memory of their own', () => {
  const [, , request] = javaVectors('message').find(([name]) => name === 'JoinGroup')!;
  const { protocols } = decodeRequest(hex(request), 100).body as { protocols: readonly { metadata: Buffer }[] };
  expect(protocols.map(({ metadata }) => metadata.buffer.byteLength)).toEqual([1]);
});
