/**
 * Checks the history of a cluster: is every acknowledged record on all nodes exactly once, and in
 * order? history.ts describes the file.
 *
 *     pnpm cluster:judge FILE [--json]
 *
 * With --json the last line of standard output is `{ "acknowledged", "lost", "duplicated",
 * "reordered", "invented", "diverged", "misread", "skipped", "passed", "problems" }`. The exit
 * status is 0 if the history passed, 1 if it failed, and 2 if the file is not a valid history.
 */

import { createReadStream } from 'node:fs';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { operands, readFlags } from '../../scripts/kit/flags.js';
import { type HistoryEvent, parseEvent } from './history.js';
import { judge } from './judge.js';

const flags = readFlags('pnpm cluster:judge', { files: operands('FILE') }, ({ files }) => {
  if (files.length !== 1) throw new Error(`expected one file, got ${files.length}`);
});
try {
  // Relative to the caller's directory: pnpm runs this in the workspace's root.
  const judgement = judge(await readHistory(resolve(process.env.INIT_CWD ?? '.', flags.files[0]!)));
  if (flags.json) console.log(JSON.stringify(judgement));
  else {
    const { problems, passed, ...counts } = judgement;
    for (const problem of problems) console.log(problem);
    const words = Object.entries(counts).map(([what, count]) => `${count} ${what}`);
    console.log(`${passed ? 'passed' : 'FAILED'}: ${words.join(', ')}`);
  }
  process.exitCode = judgement.passed ? 0 : 1;
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 2;
}

async function readHistory(path: string): Promise<HistoryEvent[]> {
  const events: HistoryEvent[] = [];
  let number = 0;
  for await (const line of createInterface({ input: createReadStream(path) })) {
    number += 1;
    if (line !== '') events.push(parseEvent(line, number));
  }
  return events;
}
