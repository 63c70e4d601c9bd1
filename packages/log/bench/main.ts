/**
 * Measures the log's speed. Each case alternates with a bare loop that does the minimum that such a
 * log must do.
 *
 *     pnpm bench log [--rounds N] [--round-ms N] [--large-gb N] [--dir DIR]
 *                                        [--json]
 *
 * With --json the last line of standard output is `{ "append": [{ "writers", "recordsPerBatch",
 * "recordsPerSecond", "ratioToRaw" }…4], "read": { "bytesPerSecond", "ratioToRaw" }, "open": {
 * "segments", "bytes", "ms" }, "indexBytesPerGb", "memory": { "settledMb", "peakMb" } }`. It needs
 * --large-gb of disk space (default: 10) below --dir (default: the system's temporary directory).
 */

import { tmpdir } from 'node:os';
import { integer, parsed, readFlags } from '../../../scripts/kit/flags.js';
import { showProgress } from '../../../scripts/kit/output.js';
import { median } from '../../../scripts/kit/statistics.js';
import { type AppendCase, appendCases } from './append.js';
import { runCase } from './case.js';

const readBytes = 1e9;

/**
 * The compiler optimizes early in a process's life, with varying results. The median over several
 * processes does not depend on one of them.
 */
const processes = 3;

const flags = readFlags('pnpm bench log', {
  rounds: integer({ min: 1, max: 1000, default: 9 }),
  roundMs: integer({ min: 10, max: 60_000, default: 1000 }),
  largeGb: integer({ min: 1, max: 1000, default: 10 }),
  dir: parsed('DIR', (dir = tmpdir()) => dir),
});
const place = { ...flags, rounds: Math.ceil(flags.rounds / processes) };
const append: (AppendCase & { recordsPerSecond: number; ratioToRaw: number })[] = [];
for (const [at, testCase] of appendCases.entries()) {
  const rates = await inProcesses(`append, case ${at + 1} of ${appendCases.length}`, () =>
    runCase('append', { ...testCase, roundMs: flags.roundMs }, place),
  );
  const { rate: recordsPerSecond, ratioToRaw } = compared(rates);
  append.push({ ...testCase, recordsPerSecond, ratioToRaw });
}
const { rate: bytesPerSecond, ratioToRaw } = compared(
  await inProcesses('read', () => runCase('read', { bytes: readBytes }, place)),
);
const read = { bytesPerSecond, ratioToRaw };
const large = await runCase('large', { bytes: flags.largeGb * 1e9 }, flags, (done) =>
  showProgress(`log of ${flags.largeGb} GB: ${Math.round(done * 100)} %`),
);
showProgress('');

if (flags.json) console.log(JSON.stringify({ append, read, ...large }));
else {
  for (const { writers, recordsPerBatch, recordsPerSecond, ratioToRaw } of append) {
    console.log(
      `append, ${writers} writers × ${recordsPerBatch} records of 256 B: ${recordsPerSecond} records/s, ${ratioToRaw.toFixed(2)} of the bare loop`,
    );
  }
  console.log(`read: ${Math.round(read.bytesPerSecond / 1e6)} MB/s, ${read.ratioToRaw.toFixed(2)} of the bare loop`);
  const { open, indexBytesPerGb, memory } = large;
  console.log(`open ${(open.bytes / 1e9).toFixed(1)} GB in ${open.segments} segments: ${open.ms.toFixed(1)} ms`);
  console.log(`index: ${indexBytesPerGb} bytes of memory per GB`);
  console.log(
    `memory while appending: ${memory.settledMb} MB after a fifth of the log, at most ${memory.peakMb} MB after that`,
  );
}

interface Rates {
  readonly ours: readonly number[];
  readonly raw: readonly number[];
}

/** Runs the rounds in several processes, one after the other. */
async function inProcesses(what: string, run: () => Promise<Rates>): Promise<Rates> {
  const all: Rates[] = [];
  while (all.length < processes) {
    showProgress(`${what}, process ${all.length + 1} of ${processes}`);
    all.push(await run());
  }
  return { ours: all.flatMap(({ ours }) => ours), raw: all.flatMap(({ raw }) => raw) };
}

function compared({ ours, raw }: Rates): { rate: number; ratioToRaw: number } {
  return { rate: Math.round(median(ours)), ratioToRaw: median(ours) / median(raw) };
}
