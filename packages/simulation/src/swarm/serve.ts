import type { SeedJob, SeedReport, SeedResult } from './seed.js';

/** Source of jobs and destination of reports: `parentPort` in a worker thread. */
export interface Port {
  on(event: 'message', listener: (job: unknown) => void): unknown;
  postMessage(report: unknown): void;
}

/** Present only if a trace was requested. */
export interface Traced {
  readonly onTrace?: (line: string) => void;
}

/**
 * Handles jobs on one core: receives a seed and sends its result, with a trace if requested.
 *
 * @param run runs one seed; an exception ends the worker
 * @param extra handles other jobs, which have no `isTraced`
 */
export function serveSeeds<Result extends SeedResult, ExtraJob extends object = never>(
  port: Port,
  run: (seed: string, traced: Traced) => Result | Promise<Result>,
  extra?: (job: ExtraJob) => object,
): void {
  const answer = async ({ seed, isTraced }: SeedJob): Promise<SeedReport<Result>> => {
    const lines: string[] = [];
    const result = await run(seed, isTraced ? { onTrace: (line) => void lines.push(line) } : {});
    return { result, trace: isTraced ? lines.join('') : null };
  };
  port.on('message', (message) => {
    const job = message as SeedJob | ExtraJob;
    if ('isTraced' in job) void answer(job).then((report) => port.postMessage(report));
    else port.postMessage(extra!(job));
  });
}
