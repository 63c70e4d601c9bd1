import type { Job, JobEvent } from './job-history.js';

export interface JobVerdict {
  readonly acknowledged: number;
  /** Healthy jobs that never succeeded, and poison jobs without a dead letter. */
  readonly lost: number;
  /** Dead letters after the first of their job. */
  readonly duplicated: number;
  /** Starts that jumped ahead in their key, or that went back before any kill. */
  readonly reordered: number;
  /** Starts while another job of the key was running. */
  readonly overlapped: number;
  /** The highest number of workers that worked at the same time. */
  readonly workersAtOnce: number;
  readonly passed: boolean;
  readonly problems: readonly string[];
}

const nameOf = ({ key, number }: Omit<Job, 'kind'>): string => `job ${number} of ${key}`;

/** Judges what the workers of a group did with the acknowledged jobs. */
export function judgeJobs(jobs: readonly Job[], events: readonly JobEvent[], letters: readonly Job[]): JobVerdict {
  const done = new Set(events.flatMap((event) => (event.type === 'done' ? [nameOf(event.job)] : [])));
  const dead = letters.map(nameOf);
  const lost = jobs.filter((job) => !(job.kind === 'poison' ? dead.includes(nameOf(job)) : done.has(nameOf(job))));
  const duplicated = dead.filter((name, at) => dead.indexOf(name) !== at);
  const reordered = orderProblemsOf(events);
  const { overlaps, workersAtOnce } = concurrencyOf(events);
  const problems = [
    ...(workersAtOnce < 2 ? [`expected several workers at the same time, found at most ${workersAtOnce}`] : []),
    ...overlaps,
    ...reordered,
    ...duplicated.map((name) => `${name} has another dead letter`),
    ...lost.map((job) => `${nameOf(job)} (${job.kind}) was skipped`),
  ];
  return {
    ...{ acknowledged: jobs.length, lost: lost.length, duplicated: duplicated.length, reordered: reordered.length },
    ...{ overlapped: overlaps.length, workersAtOnce, passed: problems.length === 0, problems },
  };
}

/** A key that has gone back must repeat all later jobs too, except for its dead letters. */
function orderProblemsOf(events: readonly JobEvent[]): string[] {
  const problems: string[] = [];
  const nextNumbers = new Map<string, number>();
  const givenUp = new Set<string>();
  let mayRepeat = false;
  for (const event of events) {
    if (event.type === 'killed') {
      mayRepeat = true;
      continue;
    }
    const { type, process, job } = event;
    const { key, number } = job;
    if (type === 'done') nextNumbers.set(key, number + 1);
    if (type === 'given up') givenUp.add(nameOf(job));
    if (type !== 'started') continue;
    let next = nextNumbers.get(key) ?? 0;
    while (next < number && givenUp.has(nameOf({ key, number: next }))) next += 1;
    if (number > next || (number < next && !mayRepeat)) {
      problems.push(`${process} started ${nameOf(job)}, but job ${next} was next`);
    }
    nextNumbers.set(key, number);
  }
  return problems;
}

function concurrencyOf(events: readonly JobEvent[]): { readonly overlaps: string[]; readonly workersAtOnce: number } {
  const overlaps: string[] = [];
  const killed = new Set<string>();
  const firstStarts = new Map<string, number>();
  let running: { readonly process: string; readonly job: Job; readonly at: number }[] = [];
  let workersAtOnce = 0;
  for (const [at, event] of events.entries()) {
    const { process } = event;
    if (event.type === 'killed') {
      killed.add(process);
      running = running.filter((run) => run.process !== process);
    } else if (event.type === 'started') {
      const { job } = event;
      const other = running.find((run) => run.job.key === job.key);
      if (other) overlaps.push(`${process} started ${nameOf(job)} while ${other.process} ran job ${other.job.number}`);
      if (!killed.has(process)) running.push({ process, job, at });
      if (!firstStarts.has(process)) firstStarts.set(process, at);
      // A former owner that only finishes its jobs does not share the log with its successor.
      const newer = running.filter((run) => run.at >= firstStarts.get(process)!);
      workersAtOnce = Math.max(workersAtOnce, new Set(newer.map((run) => run.process)).size);
    } else {
      running = running.filter((run) => run.process !== process || nameOf(run.job) !== nameOf(event.job));
    }
  }
  return { overlaps, workersAtOnce };
}
