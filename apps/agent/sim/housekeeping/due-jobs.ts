import type { CarriedLog, JobFailure, ReplicatedLog, ServedLog } from '@commitlog/replicated-log';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import type { Fleet } from '../fleet.js';
import type { NodeService } from '../node-service.js';
import type { LogWriter } from './log-writer.js';
import { type HousekeepingPlan, replicaBytes, segmentBytes } from './plan.js';

export interface DueJobsComponents {
  readonly world: World<HousekeepingPlan>;
  readonly fleet: Fleet;
  readonly writers: readonly LogWriter[];
  readonly sometimes: Sometimes;
}

const kinds = ['retention', 'cleaning', 'erasure', 'compaction', 'upload', 'move', 'scrub'] as const;
type Kind = (typeof kinds)[number];

export const jobStates: readonly string[] = kinds.map(stateOf);

/** Work that is due on one node. Its goal is fixed, so later appends cannot keep it from ending. */
interface Job {
  readonly kind: Kind;
  /** The name of a log or a carrier. */
  readonly log: string;
  readonly isDone: (replicas: Replicas) => boolean;
  /** The job is due only while each disk has this much free space. Default: 0. */
  readonly neededBytes?: () => number;
}

/** The open replicas of a node, by name. */
interface Replicas {
  readonly logs: ReadonlyMap<string, ServedLog>;
  readonly groups: ReadonlyMap<string, ReplicatedLog>;
}

/** Enough for a fault, and for the longest wait for a turn. */
export const endsWithinMs = 60_000;
/** Regular compaction begins when a log has had new records for this time. */
const compactedEveryMs = 12 * 3_600_000;

/**
 * Checks that every background job that is due ends in time. It derives the jobs from the settings
 * and the contents of the logs, and does not ask the scheduler, which may have forgotten one.
 */
export class DueJobs {
  /** The longest time that a job of each kind took from being due to its end. */
  readonly longestMs: Record<string, number> = {};
  readonly #with: DueJobsComponents;
  readonly #pending: Map<string, { readonly job: Job; readonly node: string; readonly sinceMs: number }> = new Map();

  constructor(components: DueJobsComponents) {
    this.#with = components;
  }

  /** Whether only the scrub, which is always due again, has work left. */
  get areDone(): boolean {
    return [...this.#pending.values()].every(({ job }) => job.kind === 'scrub');
  }

  /** A move is right to fail while it is not due for lack of space. */
  mayFail({ kind, log }: JobFailure): boolean {
    const writer = this.#with.writers.find(({ plan }) => plan.name === log);
    return kind === 'moving' && writer !== undefined && !this.#fits({ neededBytes: () => moveBytesOf(writer) });
  }

  /** Call this regularly. */
  check(): void {
    for (const { node, service } of this.#with.fleet.members) {
      const replicas = replicasOf(service!);
      this.#review(node, replicas);
      for (const job of this.#due(replicas)) this.#expect(job, node, replicas);
    }
  }

  #expect(job: Job, node: string, replicas: Replicas): void {
    const name = `the ${job.kind} of "${job.log}" on ${node}`;
    if (this.#pending.has(name) || job.isDone(replicas) || !this.#fits(job)) return;
    this.#pending.set(name, { job, node, sinceMs: this.#with.world.nowMs });
  }

  #review(node: string, replicas: Replicas): void {
    const { world, sometimes } = this.#with;
    for (const [name, pending] of this.#pending) {
      if (pending.node !== node) continue;
      const { kind, isDone } = pending.job;
      const waitedMs = world.nowMs - pending.sinceMs;
      if (isDone(replicas)) {
        this.#pending.delete(name);
        this.longestMs[kind] = Math.max(this.longestMs[kind] ?? 0, waitedMs);
        sometimes.reached(stateOf(kind));
      } else if (!this.#fits(pending.job)) {
        this.#pending.delete(name);
      } else if (waitedMs > endsWithinMs) {
        world.violated('every job that is due ends', `${name} has been due for ${waitedMs} ms`);
      }
    }
  }

  #fits({ neededBytes }: Pick<Job, 'neededBytes'>): boolean {
    const bytes = neededBytes?.() ?? 0;
    return this.#with.fleet.nodes.every(({ disk }) => disk.capacityBytes - disk.usedBytes >= bytes);
  }

  *#due(replicas: Replicas): Generator<Job> {
    const { world, writers } = this.#with;
    const nowMs = world.clock.wallMs();
    for (const writer of writers) yield* jobsOfLog(writer, replicas, nowMs);
    for (const [name, group] of replicas.groups) {
      yield scrubOf(name, group);
      yield* jobsOfCarrier(name, group, world.plan.carrierSettings.cleaning!.eraseAfterMs!, nowMs);
    }
  }
}

function* jobsOfLog(writer: LogWriter, replicas: Replicas, nowMs: number): Generator<Job> {
  const { plan, acknowledged, endOffset, mustMove } = writer;
  const { name, valueBytes, maxBytes, maxAgeMs, keys, archiveAfterMs } = plan;
  const job = (kind: Kind, isDone: (log: ServedLog) => boolean): Job => ({
    kind,
    log: name,
    isDone: ({ logs }) => logs.has(name) && isDone(logs.get(name)!),
  });
  const lastOlderThan = (ageMs: number): number =>
    acknowledged.findLast(({ timeMs }) => timeMs < nowMs - ageMs)?.offset ?? -1;
  if (maxBytes !== undefined) {
    yield job('retention', ({ firstOffset }) => (endOffset - firstOffset) * valueBytes <= maxBytes);
  } else if (maxAgeMs !== undefined) {
    const last = lastOlderThan(maxAgeMs);
    yield job('retention', ({ firstOffset }) => firstOffset > last);
  } else if (archiveAfterMs !== undefined) {
    const last = lastOlderThan(2 * archiveAfterMs);
    yield job('upload', ({ firstLocalOffset }) => firstLocalOffset > last);
  } else if (keys !== undefined) {
    if (lastOlderThan(compactedEveryMs) >= 0) {
      yield job('compaction', ({ compactionStatus }) => compactionStatus?.last?.recordsAfter === keys);
    }
    // A run that has begun must end, although it may decide not to copy anything.
    if (replicas.logs.get(name)?.compactionStatus?.running !== undefined) {
      yield job('compaction', ({ compactionStatus: status }) => !status?.running || (status.last?.timeMs ?? 0) > nowMs);
    }
  } else if (mustMove) {
    const neededBytes = (): number => moveBytesOf(writer);
    const isDone = ({ groups }: Replicas): boolean => groups.has(name);
    // A frozen log takes no appends, so its move must end however little space is left.
    const isFrozen = (replicas.logs.get(name) as Partial<CarriedLog> | undefined)?.isFrozen === true;
    yield isFrozen
      ? { kind: 'move', log: `${name}, frozen`, isDone }
      : { kind: 'move', log: name, isDone, neededBytes };
  }
}

/** No job frees space for a move. The margin is for the claims of others, and the catalog. */
function moveBytesOf({ endOffset, plan }: LogWriter): number {
  return replicaBytes + 2 * endOffset * plan.valueBytes + 3 * segmentBytes;
}

/** A group without small logs has no such jobs. */
function* jobsOfCarrier(name: string, carrier: ReplicatedLog, eraseAfterMs: number, nowMs: number): Generator<Job> {
  const { lastRemoval, lastEntryTimeMs } = carrier;
  const { firstIndex } = carrier.describe();
  const job = (kind: Kind, isDone: (group: ReplicatedLog) => boolean): Job => ({
    kind,
    log: name,
    isDone: ({ groups }) => groups.has(name) && isDone(groups.get(name)!),
  });
  // Under load, a carrier may stay mostly unused although it frees one segment after the other.
  if (isMostlyUnused(carrier)) {
    yield job('cleaning', (group) => !isMostlyUnused(group) || group.describe().firstIndex > firstIndex);
  }
  const isErasureDue = eraseAfterMs < endsWithinMs / 2 || nowMs - lastEntryTimeMs > eraseAfterMs;
  if (isErasureDue && lastRemoval > 0) yield job('erasure', (group) => group.describe().firstIndex > lastRemoval);
}

/** The cleaner tolerates as many unused bytes as needed ones, or two segments. One is a margin. */
function isMostlyUnused(carrier: ReplicatedLog): boolean {
  const { unusedBytes } = carrier.carrierUsage;
  return unusedBytes > Math.max(carrier.describe().bytes - unusedBytes, 2 * segmentBytes) + segmentBytes;
}

/** A restart opens another replica, whose scrub begins again. */
function scrubOf(name: string, before: ReplicatedLog): Job {
  const { rounds } = before.scrubbed;
  const isDone = ({ groups }: Replicas): boolean => {
    const group = groups.get(name);
    return group !== before || group.scrubbed.rounds > rounds;
  };
  return { kind: 'scrub', log: name, isDone };
}

function replicasOf({ logs: { replicas } }: NodeService): Replicas {
  return {
    logs: new Map(Array.from(replicas.open(), ([{ name }, log]) => [name, log])),
    groups: new Map(Array.from(replicas.groups(), ([{ name }, group]) => [name, group])),
  };
}

function stateOf(kind: Kind): string {
  return `a job that was due has ended: ${kind}`;
}
