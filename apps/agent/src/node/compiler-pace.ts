import { performance } from 'node:perf_hooks';
import { setFlagsFromString } from 'node:v8';

/*
 * V8 optimizes hot functions in other threads, and assumes that a spare core runs them. Under a
 * container's limit, they use up the time of the main thread instead: a node with 8 % of a core
 * spent a third of it there for minutes. So while a process is starved, V8 optimizes only the
 * hottest functions at once, and the others later.
 */

/** How often a function runs before V8 optimizes it: the option, and its default. */
const threshold =
  Number.parseInt(process.versions.node, 10) < 22
    ? { option: '--interrupt-budget', usual: 67_584 }
    : { option: '--invocation-count-for-turbofan', usual: 3000 };
const starvedFactor = 20;
const checkEveryMs = 500;
/** A starved node has idle seconds while it waits for another one. */
const starvedChecks = 20;
/** A starved process runs for less than this share of the time in which it has work. */
const starvedShare = 0.25;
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
  let checksLeft = 0;
  return (use) => {
    const busyMs = use.busyMs - last.busyMs;
    const isStarved = busyMs >= busyMsMin && use.processorMs - last.processorMs < starvedShare * busyMs;
    const wasSlow = checksLeft > 0;
    last = use;
    checksLeft = isStarved ? starvedChecks : Math.max(0, checksLeft - 1);
    const isSlow = checksLeft > 0;
    if (isSlow !== wasSlow) setOption(`${threshold.option}=${threshold.usual * (isSlow ? starvedFactor : 1)}`);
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
