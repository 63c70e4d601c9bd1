import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BatchBuilder, baseTimeOf, encodeBatch, readHeader, records } from '../src/index.js';
import { records as arbitraryRecords } from './arbitrary.js';
import { goldenProducer } from './golden.js';
import { expectRefusal } from './refusal.js';

const value = Buffer.from('value');
const batchBytes = encodeBatch([{ value }]).length;

describe('BatchBuilder', () => {
  it('builds the same batches as encodeBatch', async () => {
    const builder = new BatchBuilder();
    await fc.assert(
      fc.property(arbitraryRecords, (input) => {
        const whole = encodeBatch(input, goldenProducer);
        for (const record of input) expect(builder.add(record)).toBe(true);
        expect(builder.count).toBe(input.length);
        expect(builder.byteLength).toBe(whole.length);
        expect(builder.build(goldenProducer)).toEqual(whole);
      }),
    );
  });

  it('builds in used memory of the right length, and refuses other lengths', () => {
    const builder = new BatchBuilder();
    builder.add({ value });
    for (const length of [batchBytes - 1, batchBytes + 1]) {
      expect(() => builder.build({}, Buffer.alloc(length))).toThrow('memory.length');
    }
    const memory = Buffer.alloc(batchBytes, 0xff);
    expect(builder.build({}, memory)).toBe(memory);
    expect(memory).toEqual(encodeBatch([{ value }]));
  });

  it('copies records when they are added', () => {
    const builder = new BatchBuilder();
    const changing = Buffer.from('before');
    builder.add({ value: changing });
    changing.write('behind');
    expect([...records(builder.build())][0]!.value.toString()).toBe('before');
  });

  it('builds independent batches', () => {
    const builder = new BatchBuilder();
    builder.add({ value });
    const first = builder.build();
    const before = Buffer.from(first);
    builder.add({ value: Buffer.from('other') });
    builder.build();
    expect(first).toEqual(before);
  });

  it('refuses a record that does not fit, and keeps the others', () => {
    const builder = new BatchBuilder({ batchBytesMax: batchBytes });
    expect(builder.add({ value })).toBe(true);
    expect(builder.add({ value })).toBe(false);
    expect(builder.count).toBe(1);
    expect(builder.build()).toEqual(encodeBatch([{ value }]));
    expect(builder.add({ value })).toBe(true);
  });

  it('puts a record above gatherBytesMax into a batch of its own', () => {
    const builder = new BatchBuilder({ gatherBytesMax: batchBytes, batchBytesMax: 2 ** 17 });
    const large = { value: Buffer.alloc(2 ** 16) };
    expect(builder.add({ value })).toBe(true);
    expect(builder.add(large)).toBe(false);
    expect(builder.build()).toEqual(encodeBatch([{ value }]));
    expect(builder.add(large)).toBe(true);
    expect(builder.add({ value })).toBe(false);
    expect(builder.build().equals(encodeBatch([large]))).toBe(true);
    expectRefusal(() => builder.add({ value: Buffer.alloc(2 ** 17) }), 'too-large', { expected: 2 ** 17 });
  });

  it('accepts all records of a batch with the base time of that batch', () => {
    const times = [0, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER];
    const whole = encodeBatch(times.map((time) => ({ value, time })));
    const builder = new BatchBuilder({ batchBytesMax: whole.length });
    builder.clear(baseTimeOf(whole));
    for (const time of times.slice(1)) expect(builder.add({ value, time })).toBe(true);
    const batch = builder.build();
    expect([...records(batch)].map(({ time }) => time)).toEqual(times.slice(1));
    expect(readHeader(batch)).toBeDefined();
    // The time was cleared with that batch.
    builder.add({ value, time: 5 });
    expect(baseTimeOf(builder.build())).toBe(5);
  });

  it('throws for a record that fits into no batch', () => {
    const builder = new BatchBuilder({ batchBytesMax: batchBytes });
    const tooLong = { value: Buffer.alloc(value.length + 1) };
    expectRefusal(() => builder.add(tooLong), 'too-large', { expected: batchBytes, found: batchBytes + 1 });
    builder.add({ value });
    expectRefusal(() => builder.add(tooLong), 'too-large');
    expect(builder.count).toBe(1);
  });

  it('refuses a record too far away in time, and accepts it in the next batch', () => {
    const builder = new BatchBuilder();
    builder.add({ value, time: -1 });
    const late = { value, time: Number.MAX_SAFE_INTEGER };
    expect(builder.add(late)).toBe(false);
    builder.build();
    expect(builder.add(late)).toBe(true);
    expect(baseTimeOf(builder.build())).toBe(Number.MAX_SAFE_INTEGER);
  });

  it('adds several records as it adds them one by one', async () => {
    const builder = new BatchBuilder();
    await fc.assert(
      fc.property(arbitraryRecords, fc.nat(), (input, cut) => {
        const at = cut % input.length;
        if (at > 0) builder.addAll(input.slice(0, at));
        expect(builder.addAll(input.slice(at))).toBe(true);
        expect(builder.build(goldenProducer)).toEqual(encodeBatch(input, goldenProducer));
      }),
    );
  });

  it('adds none of several records unless all fit, and accepts them in the next batch', () => {
    const three = [{ value }, { value }, { value }];
    const builder = new BatchBuilder({ gatherBytesMax: encodeBatch(three).length - 1 });
    builder.add({ value });
    expect(builder.addAll(three)).toBe(false);
    expect(builder.build()).toEqual(encodeBatch([{ value }]));
    expect(builder.addAll(three)).toBe(true);
    expect(builder.build()).toEqual(encodeBatch(three));
  });

  it('throws for several records that no batch can hold together, and stays unchanged', () => {
    const builder = new BatchBuilder({ batchBytesMax: 1000 });
    const half = { value: Buffer.alloc(500) };
    const farApart = [-1, Number.MAX_SAFE_INTEGER].map((time) => ({ value, time }));
    expectRefusal(() => builder.addAll([]), 'count');
    expectRefusal(() => builder.addAll([half, half]), 'too-large', { expected: 1000 });
    expectRefusal(() => builder.addAll(farApart), 'number');
    expectRefusal(() => builder.addAll([{ value }, { value: 'text' as never }]), 'record');
    builder.add({ value, time: 7 });
    expect(builder.build()).toEqual(encodeBatch([{ value, time: 7 }]));
  });

  it('throws if there is nothing to build', () => {
    const builder = new BatchBuilder();
    expectRefusal(() => builder.build(), 'count');
    builder.add({ value });
    builder.clear();
    expect([builder.count, builder.byteLength]).toEqual([0, 72]);
    expectRefusal(() => builder.build(), 'count');
  });

  it('throws for invalid producer fields, and can still build', () => {
    const builder = new BatchBuilder();
    builder.add({ value });
    expectRefusal(() => builder.build({ producerEpoch: -1 }), 'number');
    expect(readHeader(builder.build({ producerEpoch: 2 }))).toMatchObject({ count: 1, producerEpoch: 2 });
  });
});
