import { type Partitioning, partitionOf } from '@commitlog/api';
import { baseOffsetOf, records } from '@commitlog/record';
import { type Note, noteOf, type Round } from '../src/notes.js';
import { Ledger } from './ledger.js';
import { ModelLog } from './model-log.js';
import { ClusterError, type World } from './world.js';

/** A schedule log and its target. A restore replaces the whole cluster with a copy. */
export class Cluster {
  readonly schedule: ModelLog;
  readonly partitions: ModelLog[];
  readonly ledger: Ledger;
  readonly isPartitioned: boolean;
  term = 1;
  isNeededByBackup = false;
  /** Set when a restore has replaced it. */
  isGone = false;
  /** According to the notes that are stored. */
  round: Round | undefined;
  readonly #world: World;

  static empty(partitions: number | undefined, world: World): Cluster {
    const logs = Array.from({ length: partitions ?? 1 }, (_, at) => new ModelLog(`orders/${at}`, world));
    const parts = { schedule: new ModelLog('schedule', world), partitions: logs, ledger: new Ledger(world) };
    return new Cluster({ ...parts, isPartitioned: partitions !== undefined, round: undefined }, world);
  }

  private constructor(
    parts: Pick<Cluster, 'schedule' | 'partitions' | 'ledger' | 'isPartitioned' | 'round'>,
    world: World,
  ) {
    this.schedule = parts.schedule;
    this.partitions = parts.partitions;
    this.ledger = parts.ledger;
    this.isPartitioned = parts.isPartitioned;
    this.round = parts.round;
    this.#world = world;
  }

  get partitioning(): Partitioning | undefined {
    return this.isPartitioned ? { count: this.partitions.length, hash: 'murmur2' } : undefined;
  }

  /** The cluster that a restore to this moment creates. */
  cut(): Cluster {
    const { schedule, partitions, ledger, isPartitioned, round } = this;
    const logs = { schedule: schedule.copy(), partitions: partitions.map((log) => log.copy()) };
    return new Cluster({ ...logs, ledger: ledger.copy(), isPartitioned, round }, this.#world);
  }

  grow(): void {
    this.partitions.push(new ModelLog(`orders/${this.partitions.length}`, this.#world));
  }

  /** Appends a scheduler's batch to the target. @param startedMs when that scheduler began */
  deliver(sent: Buffer, partition: number, startedMs: number): Buffer {
    const { partitioning, partitions } = this;
    if (partitioning && [...records(sent)].some(({ key }) => partitionOf(key!, partitioning) !== partition)) {
      this.#world.reached('a partition refuses a key that has moved');
      throw new ClusterError('the key has moved');
    }
    const batch = partitions[partition]!.append(sent);
    for (const record of records(batch)) this.ledger.delivered(record, { partition, startedMs }, partitions);
    return batch;
  }

  /** Appends a scheduler's batch to the schedule log. */
  note(sent: Buffer): Buffer {
    const batch = this.schedule.append(sent);
    const [first] = records(batch);
    const note = noteOf(first!, first!.headers)!;
    this.#world.trace(() => ({ offset: first!.offset, note }));
    if (note.kind === 'begin') this.round = note.round;
    if (note.kind === 'end') this.#endRound(note, baseOffsetOf(batch));
    return batch;
  }

  #endRound({ stored }: Extract<Note, { kind: 'end' }>, offset: number): void {
    const { parts = [] } = this.round ?? {};
    if (stored.length > 0 && stored.length < parts.length) this.#world.reached('a round is only partly stored');
    for (const { entries } of parts.filter(({ partition }) => stored.includes(partition))) {
      for (const [id, origin, nextDueMs] of entries) {
        if (nextDueMs === undefined) this.ledger.removed(id, { origin, offset });
      }
    }
    this.round = undefined;
  }
}
