/**
 * Measures how many records per second one core encodes and decodes, checksums included.
 *
 * pnpm bench record [--json] [--rounds N]
 *
 * The result is the median of several processes, because V8's early decisions last for the life of
 * a process. Batches have 100 records. With much larger batches in fresh memory, the benchmark
 * would measure how fast the system provides memory pages.
 *
 * The last line of standard output with --json is `{ "encodeRecordsPerSecond",
 * "decodeRecordsPerSecond" }`.
 */

import { Buffer } from 'node:buffer';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { showProgress } from '../../../scripts/kit/output.js';
import { median } from '../../../scripts/kit/statistics.js';
import {
  admitBatch,
  BatchBuilder,
  checkBatch,
  encodeBatch,
  type RecordInput,
  records,
  stampBatch,
} from '../src/index.js';

const recordBytes = 256;
const keyBytes = 16;
const recordsPerBatch = 100;
const recordsPerLargeBatch = 1_000;
const recordsPerRound = 100_000;
const warmUpRounds = 5;
const processes = 7;

interface Subject {
  readonly name: string;
  /** Records per batch. */
  readonly records?: number;
  /** Handles one batch. The results are added up, so that the compiler cannot remove the work. */
  readonly run: () => number;
}

const plain = makeRecords(recordsPerBatch, 0);
const keyed = makeRecords(recordsPerBatch, keyBytes);
const many = makeRecords(recordsPerLargeBatch, 0);
const stampedPlain = makeStamped(plain);
const stampedKeyed = makeStamped(keyed);
const stampedMany = makeStamped(many);
const unstamped = encodeBatch(plain);
const builder = new BatchBuilder();

const encode: Subject = { name: 'encodeBatch', run: () => encodeBatch(plain).length };
const decode: Subject = { name: 'checkBatch, then records', run: () => decodeAll(stampedPlain) };
const all: readonly Subject[] = [
  encode,
  decode,
  { name: `encodeBatch, ${keyBytes} B of it a key`, run: () => encodeBatch(keyed).length },
  { name: `checkBatch, then records, ${keyBytes} B of it a key`, run: () => decodeAll(stampedKeyed) },
  { name: 'encodeBatch, 1,000 a batch', run: () => encodeBatch(many).length, records: recordsPerLargeBatch },
  { name: 'checkBatch, then records, 1,000 a batch', run: () => decodeAll(stampedMany), records: recordsPerLargeBatch },
  {
    name: 'BatchBuilder',
    run: () => {
      for (const record of plain) builder.add(record);
      return builder.build().length;
    },
  },
  {
    name: 'admitBatch',
    run: () => {
      admitBatch(unstamped);
      return unstamped.length;
    },
  },
];

if (process.send === undefined) await main();
else {
  const [, , at, rounds] = process.argv;
  process.send(measure(all[Number(at)]!, Number(rounds)));
  process.disconnect?.();
}

async function main(): Promise<void> {
  const { json, rounds } = readFlags('pnpm bench record', { rounds: integer({ min: 1, max: 1e6, default: 25 }) });
  const subjects = json ? [encode, decode] : all;
  const rates = await measureInProcesses(subjects, rounds);
  if (json) {
    const [encodeRecordsPerSecond, decodeRecordsPerSecond] = rates.map(Math.round);
    console.log(JSON.stringify({ encodeRecordsPerSecond, decodeRecordsPerSecond }));
    return;
  }
  console.log(
    `records of ${recordBytes} B, ${recordsPerBatch} a batch where no number is named, median of ${processes} processes and of ${rounds} rounds in each, one core, checksums included`,
  );
  for (const [at, { name }] of subjects.entries()) {
    const millions = (rates[at]! / 1e6).toFixed(1).padStart(5);
    const megabytes = ((rates[at]! * recordBytes) / 1e6).toFixed(0).padStart(6);
    console.log(`${name.padEnd(44)} ${millions} million/s ${megabytes} MB/s`);
  }
}

/**
 * The median rate of each subject over several processes, in records per second. The subjects take
 * turns, so that a slow moment of the machine affects all of them.
 */
async function measureInProcesses(subjects: readonly Subject[], rounds: number): Promise<number[]> {
  const rates: number[][] = subjects.map(() => []);
  for (let turn = 1; turn <= processes; turn += 1) {
    showProgress(`turn ${turn} of ${processes}`);
    for (const at of subjects.keys()) rates[at]!.push(await measureInProcess(at, rounds));
  }
  showProgress('');
  return rates.map(median);
}

async function measureInProcess(at: number, rounds: number): Promise<number> {
  const child = fork(fileURLToPath(import.meta.url), [String(at), String(rounds)]);
  const [rate] = await Promise.race([once(child, 'message'), once(child, 'exit').then(ended)]);
  return rate;
}

function ended([code]: unknown[]): never {
  throw new Error(`a process that measures ended with exit code ${code} before it had a result`);
}

function makeRecords(count: number, keyBytes: number): RecordInput[] {
  const time = Date.UTC(2026, 0, 1);
  return Array.from({ length: count }, (_, i) => ({
    key: keyBytes > 0 ? Buffer.alloc(keyBytes, i) : undefined,
    value: Buffer.alloc(recordBytes - keyBytes, i),
    time: time + i,
  }));
}

function makeStamped(input: readonly RecordInput[]): Buffer {
  const batch = encodeBatch(input);
  stampBatch(batch, { index: 1, term: 1, baseOffset: 1, appendTime: input[0]!.time! });
  return batch;
}

/** Does what a consumer does: checks the batch, and reads every key and value. */
function decodeAll(batch: Buffer): number {
  let sum = checkBatch(batch);
  for (const { key, value, offset } of records(batch)) sum += offset + (key?.[0] ?? 0) + value[value.length - 1]!;
  return sum;
}

/** @returns the median rate of the rounds, in records per second */
function measure(subject: Subject, rounds: number): number {
  for (let round = 0; round < warmUpRounds; round += 1) runRound(subject);
  return median(Array.from({ length: rounds }, () => runRound(subject)));
}

function runRound({ name, run, records = recordsPerBatch }: Subject): number {
  let sum = 0;
  const started = performance.now();
  for (let done = 0; done < recordsPerRound; done += records) sum += run();
  const seconds = (performance.now() - started) / 1000;
  if (sum <= 0) throw new Error(`${name} did nothing`);
  return recordsPerRound / seconds;
}
