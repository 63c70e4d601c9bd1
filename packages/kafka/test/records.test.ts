import {
  admitBatch,
  batchTypes,
  compressBatch,
  decompressBatch,
  encodeBatch,
  encodeBlank,
  encodeControlBatch,
  encodeRequestBatch,
  isCompressed,
  type RecordInput,
  readHeader,
  stampBatch,
} from '@commitlog/record';
import { selfChosenIdMin } from '@commitlog/record/format';
import { SeededRandom } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { fromKafkaBatch, isTransactional, toKafkaBatches } from '../src/index.js';
import { fieldAt } from '../src/records/layout.js';
import { refusalOf } from './refusal.js';
import { hex, javaBatch, javaVectors, withChecksum } from './vectors/vectors.js';

const time = 1_767_225_600_000;
const empty = Buffer.alloc(0);
const nullMark = { key: 'commitlog-null' };
const producer = { producerId: 2 ** 53 - 1, producerEpoch: 3, baseSequence: 41 };

/** The records of Vectors.java. */
function sample(repeats = 1): RecordInput[] {
  const headers = [{ key: 'ä', value: Buffer.from('1') }, { key: 'ä' }, { key: '', value: empty }];
  return [
    { time, key: Buffer.from('key'), value: Buffer.from('value'.repeat(repeats)), headers },
    { time: time + 5e9, key: empty, value: empty, headers: [...headers, nullMark] },
    { time: time - 10, value: empty },
  ];
}

function stamped(batch: Buffer, baseOffset: number): Buffer {
  stampBatch(batch, { index: 1, term: 7, baseOffset, appendTime: time + 99 });
  return batch;
}

function changed(at: number, bytes: string): Buffer {
  const batch = javaBatch('none');
  batch.write(bytes, at, 'hex');
  return withChecksum(batch);
}

it.each(javaVectors('batch'))('converts a batch of Java with the compression %s', (codec, repeats, bytes) => {
  const expected = encodeBatch(sample(Number(repeats)), producer);
  const batch = fromKafkaBatch(hex(bytes));
  admitBatch(batch);
  expect(isCompressed(batch)).toBe(codec !== 'none');
  expect(decompressBatch(batch)).toEqual(expected);
  expect(fromKafkaBatch(hex(bytes), { allowsLz4: false, batchBytesMax: expected.length })).toEqual(expected);
  for (const batchBytesMax of [100, expected.length - 1]) {
    expect(refusalOf(() => fromKafkaBatch(hex(bytes), { batchBytesMax }))).toMatch('MESSAGE_TOO_LARGE');
  }
});

it("writes Java's bytes, without the producer and the HTTP request", () => {
  for (const batch of [encodeBatch(sample(), producer), encodeRequestBatch(sample(), 'request')]) {
    expect(toKafkaBatches(stamped(batch, 1000)).records).toEqual([hex(javaVectors('fetched')[0]![0])]);
  }
});

it('keeps records of all shapes through both conversions', () => {
  const random = new SeededRandom(1);
  const bytes = (): Uint8Array => random.bytes(random.chance(0.03) ? 8150 + random.below(50) : random.below(70));
  const record = (): RecordInput => {
    const headers = Array.from({ length: random.pick([0, 0, 0, 1, 63, 64]) }, () => ({
      key: random.pick(['', 'commitlog-request']),
    }));
    const value = random.chance(0.5) ? empty : bytes();
    if (random.chance(0.7)) headers.push(nullMark);
    return { time: random.pick([-1, time]), key: random.pick([undefined, bytes()]), value, headers };
  };
  for (let i = 0; i < 60; i += 1) {
    const batch = encodeBatch(Array.from({ length: random.pick([1, 2, 3, 70]) }, record));
    expect(fromKafkaBatch(toKafkaBatches(compressBatch(batch)).records[0]!)).toEqual(batch);
  }
});

it('joins small batches into the one that has all their records', () => {
  const singles = Array.from({ length: 70 }, () => sample()).flat();
  const forms = [
    encodeBatch,
    (records: RecordInput[]) => encodeRequestBatch(records, 'request'),
    (records: RecordInput[]) => compressBatch(encodeBatch(records)),
  ];
  const bytes = Buffer.concat(singles.map((record, at) => stamped(forms[(at % 7) % 3]!([record]), 1000 + at)));
  expect(toKafkaBatches(bytes, { joinedBytesMax: 2 ** 20 })).toEqual(
    toKafkaBatches(stamped(encodeBatch(singles), 1000)),
  );
});

it('joins no batches across a gap, a blank, the size limit or distant times', () => {
  const at = (offset: number, when = time) => stamped(encodeBatch([{ time: when, value: empty }]), offset);
  const far = [at(10, -Number.MAX_SAFE_INTEGER), at(11)];
  const bytes = Buffer.concat([at(0), at(1), at(3), stamped(encodeBlank(1), 4), at(5), at(6), at(7), at(8), ...far]);
  const { records } = toKafkaBatches(bytes, { joinedBytesMax: 3 * at(0).length });
  expect(records.map((batch) => Number(batch.readBigInt64BE(0)))).toEqual([0, 3, 4, 5, 8, 10, 11]);
});

it('joins only batches with the same append time with LogAppendTime', () => {
  const all = [5, 5, 6].map((appendTime, baseOffset) => {
    const batch = encodeBatch([{ value: empty }]);
    stampBatch(batch, { index: 1, term: 1, baseOffset, appendTime });
    return batch;
  });
  const { records } = toKafkaBatches(Buffer.concat(all), { joinedBytesMax: 1000, usesLogAppendTime: true });
  expect(records.map((batch) => Number(batch.readBigInt64BE(fieldAt.maxTime)))).toEqual([5, 6]);
});

it('reports the append time for all records with LogAppendTime', () => {
  const [kafka] = toKafkaBatches(stamped(encodeBatch(sample()), 0), { usesLogAppendTime: true }).records;
  expect([kafka!.readInt16BE(21), Number(kafka!.readBigInt64BE(35))]).toEqual([8, time + 99]);
  expect(fromKafkaBatch(kafka!)).toEqual(encodeBatch(sample().map((record) => ({ ...record, time: time + 99 }))));
});

it.each([[[0, 0]], [[0, time]], [[time, 0]], [[0, 1, 2, 3]], [[-1, 0, 0, 0]]])(
  'reports the append time for the records without a time among %j',
  (times) => {
    const batchOf = (all: number[]) => encodeBatch(all.map((each) => ({ time: each, value: Buffer.alloc(55, 1) })));
    const [kafka] = toKafkaBatches(stamped(batchOf(times), 0)).records;
    expect(Number(kafka!.readBigInt64BE(fieldAt.maxTime))).toBe(time + 99);
    expect(fromKafkaBatch(kafka!)).toEqual(batchOf(times.map((each) => each || time + 99)));
  },
);

it('keeps the time 0 of an idempotent Kafka producer', () => {
  const records = [{ time: 0, value: empty }];
  const batch = stamped(encodeBatch(records, { ...producer, producerId: selfChosenIdMin }), 0);
  expect(fromKafkaBatch(toKafkaBatches(batch).records[0]!)).toEqual(encodeBatch(records));
});

it('returns whole batches from the offset on, and limits their plain size', () => {
  const data = (offset: number): Buffer => stamped(compressBatch(encodeBatch(sample(1000))), offset);
  const bytes = Buffer.concat([
    data(0),
    data(3),
    stamped(encodeControlBatch(batchTypes.producer, empty), 6),
    data(6),
    data(9),
  ]);
  expect(toKafkaBatches(bytes, { firstOffset: 3, bytesMax: 1 })).toMatchObject({
    records: { length: 1 },
    nextOffset: 6,
  });
  expect(toKafkaBatches(bytes, { firstOffset: 5, bytesMax: 12_000 })).toMatchObject({
    records: { length: 2 },
    nextOffset: 9,
  });
  expect(toKafkaBatches(bytes, { firstOffset: 12 })).toEqual({ records: [], byteLength: 0, nextOffset: 12 });
});

it.each(['ff', '00'])('drops the epoch and the sequence with a producer id of bytes %s', (byte) => {
  const batch = fromKafkaBatch(changed(fieldAt.producerId, `${byte.repeat(8)}0001`));
  expect(readHeader(batch)).toMatchObject({ producerId: 0, producerEpoch: 0, baseSequence: 0 });
});

it.each([
  ['no batch', null, 'INVALID_RECORD'],
  ['two batches', Buffer.concat([javaBatch('none'), javaBatch('none')]), 'exactly one'],
  ['damage', javaBatch('none').fill(0, 72, 73), 'CORRUPT_MESSAGE'],
  ['an old format', changed(fieldAt.magic, '01'), 'UNSUPPORTED_FOR_MESSAGE_FORMAT'],
  ['an unknown compression', changed(fieldAt.attributes, '0005'), 'UNSUPPORTED_COMPRESSION_TYPE'],
  ['a transactional batch', changed(fieldAt.attributes, '0010'), 'a transactional id'],
  ['a control batch', changed(fieldAt.attributes, '0020'), 'a control batch'],
  ['a wrong count', changed(fieldAt.count, '7f'), 'last offset delta'],
  ['a gap in the offsets', changed(fieldAt.records + 3, '02'), 'the offset delta 0'],
  ['a time that would be rounded', changed(fieldAt.baseTime, '01'), 'INVALID_TIMESTAMP'],
  ['a producer id that would be rounded', changed(fieldAt.producerId, '01'), 'a producer id'],
  ['a negative sequence', changed(fieldAt.baseSequence, 'ff'), 'a sequence'],
  ['bytes after the records', withChecksum(Buffer.concat([javaBatch('none'), hex('00')])), 'nothing after'],
])('refuses %s', (_, batch, message) => {
  expect(refusalOf(() => fromKafkaBatch(batch))).toMatch(message);
});

it('accepts transactional batches on request, unless they lack a producer or are markers', () => {
  const options = { allowsTransactional: true };
  const [plain, marked] = [javaBatch('none'), changed(fieldAt.attributes, '0010')];
  expect([plain, marked].map(isTransactional)).toEqual([false, true]);
  expect(fromKafkaBatch(marked, options)).toEqual(fromKafkaBatch(plain, options));
  const anonymous = withChecksum(marked.fill(0xff, fieldAt.producerId, fieldAt.producerEpoch));
  expect(refusalOf(() => fromKafkaBatch(anonymous, options))).toMatch('a producer id');
  expect(refusalOf(() => fromKafkaBatch(changed(fieldAt.attributes, '0030'), options))).toMatch('a control batch');
});
