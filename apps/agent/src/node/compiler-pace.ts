import { performance } from 'node:perf_hooks';
import { setFlagsFromString } from 'node:v8';

/*
 * V8 optimizes hot functions in other threads, and assumes that a spare core runs them. Under a
 * container's limit, they use up the time of the main thread instead: a node with 8 % of a core
 * spent a third of it there for minutes. So while a process is starved, V8 optimizes only the
 * hottest functions at once, and the others later.
 *
 * A new process has the same problem as soon as it shares its cores. Its first clients make
 * thousands of functions hot together, including those that only open logs and producers.
 */

/** How often a function runs before V8 optimizes it: the option, and its default. */
const threshold = { option: '--invocation-count-for-turbofan', usual: 3000 };
const starvedFactor = 20;
const checkEveryMs = 500;
/** A starved node has idle seconds while it waits for another one. */
const starvedChecks = 20;
/** A starved process runs for less than this share of the time in which it has work. */
const starvedShare = 0.25;
/** A process that runs for less than this share has no spare core for the compiler. */
const contendedShare = 0.75;
const contendedFactor = 4;
/** Number of checks in a process's life for which that factor applies, so that it warms up. */
const contendedChecksMax = 24;
/** Less work in an interval says nothing about the process. */
const busyMsMin = 200;

/** What a process has used since its start. */
export interface ProcessUse {
  /** Time in which its event loop had work. */
  readonly busyMs: number;
  /** Processor time of all its threads. */
  readonly processorMs: number;
}

/** @returns a function to call at regular intervals. It calls `setOption` when the pace changes */
export function compilerPace(first: ProcessUse, setOption: (option: string) => void): (use: ProcessUse) => void {
  let last = first;
  let starvedChecksLeft = 0;
  let contendedChecksLeft = contendedChecksMax;
  let lastFactor = 1;
  return (use) => {
    const busyMs = use.busyMs - last.busyMs;
    const share = busyMs < busyMsMin ? 1 : (use.processorMs - last.processorMs) / busyMs;
    last = use;
    starvedChecksLeft = share < starvedShare ? starvedChecks : Math.max(0, starvedChecksLeft - 1);
    let factor = 1;
    if (share < contendedShare && contendedChecksLeft > 0) {
      contendedChecksLeft -= 1;
      factor = contendedFactor;
    }
    if (starvedChecksLeft > 0) factor = starvedFactor;
    if (factor !== lastFactor) setOption(`${threshold.option}=${threshold.usual * factor}`);
    lastFactor = factor;
  };
}

/** Watches this process until it ends, unless its command line has the option. */
export function paceCompiler(): void {
  if (process.execArgv.some((option) => option.replaceAll('_', '-').startsWith(threshold.option))) return;
  const check = compilerPace(currentUse(), setFlagsFromString);
  setInterval(() => check(currentUse()), checkEveryMs).unref();
}

function currentUse(): ProcessUse {
  const { user, system } = process.cpuUsage();
  return { busyMs: performance.eventLoopUtilization().active, processorMs: (user + system) / 1000 };
}
