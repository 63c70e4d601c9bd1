/** Takes cuts with pauses between them, and prints their times as JSON. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadSdk } from '../../cluster/sdk.js';
import type { TimedCut } from './programs.js';

/** The time for the appends to recover from a cut, and from the start of this process. */
const settleMs = 2000;

const [settings, rounds] = process.argv.slice(2);
const sdk = await (await loadSdk()).connect({ ...JSON.parse(settings!), deadline: '2min' });
const nowMs = (): number => performance.timeOrigin + performance.now();
const cuts: TimedCut[] = [];
await sleep(settleMs);
while (cuts.length < Number(rounds)) {
  const fromMs = nowMs();
  const cut = await sdk.logs.takeCut({ name: undefined, signal: new AbortController().signal });
  const toMs = nowMs();
  assert(cut !== undefined, 'expected a cluster that takes cuts');
  await sleep(settleMs + toMs - fromMs);
  cuts.push({
    during: { fromMs, toMs },
    without: { fromMs: toMs + settleMs, toMs: nowMs() },
    logsWithoutEnd: cut.logs.filter(({ id }) => !cut.ends.has(id)).length,
  });
}
await sdk.close();
console.log(JSON.stringify(cuts));
