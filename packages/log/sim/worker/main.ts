/**
 * One process of the crash tests. It tests its shard of the crash points and bits, and reports to
 * its parent process.
 */

import { flipEveryBit } from '../bit-flips.js';
import { crashEverywhere } from '../crashes.js';
import type { ShardReport, ShardRequest } from '../shard.js';

process.once('message', (request: ShardRequest) => void work(request));

async function work(request: ShardRequest): Promise<void> {
  const { seed, variantsMax, flips, isReplay, shard, of } = request;
  // Each recovery creates expected errors, whose stacks are expensive.
  if (!isReplay) Error.stackTraceLimit = 0;
  const progress = (what: 'crashes' | 'flips') => (done: number, all: number) =>
    process.send?.({ kind: 'progress', what, done, all });
  const crashes = await crashEverywhere({ seed, variantsMax, shard, of, progress: progress('crashes') });
  const bitFlips = flips ? await flipEveryBit({ shard, of, progress: progress('flips') }) : undefined;
  const report: ShardReport = {
    kind: 'report',
    pairs: [...crashes.pairs].map(([operation, faults]) => [operation, [...faults]]),
    states: crashes.states,
    crashFailures: crashes.failures,
    flips: bitFlips?.flips ?? 0,
    flipsDetected: bitFlips?.detected ?? 0,
    flipFailures: bitFlips?.failures ?? [],
  };
  process.send?.(report, undefined, undefined, () => process.disconnect?.());
}
