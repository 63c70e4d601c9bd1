import {
  ancestorsOf,
  hasMoved,
  homesOf,
  keyMoved,
  type Partitioning,
  partitioningOf,
  partitionName,
} from '@commitlog/api';
import type { RecordInput } from '@commitlog/record';
import { CommitlogError } from '../src/errors.js';
import { toCommitlogError } from '../src/failures.js';
import type { LogModel } from './log-model.js';
import type { Logs } from './logs.js';

/** A model of a partitioned log, with the steps of docs/internals/growth.md. */
export class GrowingLog {
  readonly partitions: LogModel[] = [];
  /** As a lookup finds it. */
  partitioning: Partitioning;
  /** A partition without a quorum. */
  stalled: LogModel | undefined;
  readonly #name: string;
  readonly #counts: readonly number[];
  readonly #logs: Pick<Logs, 'create' | 'describe'>;
  /** The partitioning that each partition enforces. */
  readonly #fences: Map<number, Partitioning> = new Map();
  /** What the catalog has yet to do, in order. */
  readonly #task: (() => void)[] = [];

  /** @param counts the first count, and those that it grows to */
  constructor(name: string, counts: readonly number[], logs: Pick<Logs, 'create' | 'describe'>) {
    this.#name = name;
    this.#counts = counts;
    this.#logs = logs;
    this.partitioning = partitioningOf(counts.slice(0, 1), 'crc32');
    for (let index = 0; index < counts[0]!; index += 1) this.#place(index, this.partitioning);
  }

  /** The steps that can come next. A second growth need not wait for the fences of the first. */
  get steps(): readonly (() => void)[] {
    const unended = this.partitions.filter(
      ({ place, isDeleted }) => !isDeleted && place!.generationEnds.length < (place!.earlierCounts?.length ?? 0),
    );
    const fences = unended.map((log) => () => this.#fence(log));
    return this.#task.length > 0 ? [...fences, () => this.#task.shift()!()] : fences;
  }

  /** Begins the next growth, if there is one. */
  grow(): void {
    const before = this.lookUp().count;
    const next = partitioningOf(this.#counts.slice(0, this.#counts.indexOf(before) + 2), 'crc32');
    if (next.count === before) return;
    for (let at = 0; at < next.count; at += 1) this.#task.push(() => this.#place((before + at) % next.count, next));
    this.#task.push(() => {
      this.partitioning = next;
    });
  }

  finish(): void {
    while (this.steps.length > 0) this.steps[0]!();
  }

  /** Completes an open task first, as the catalog does. */
  lookUp(): Partitioning {
    for (const step of this.#task.splice(0)) step();
    return this.partitioning;
  }

  /** The partition that accepts a key at present, if any does. */
  homeOf(key: Uint8Array): LogModel | undefined {
    const homes = homesOf(key, this.partitioning).map((index) => this.partitions[index]!);
    return homes.find((log) => !log.isDeleted && this.refusalOf(log, [{ key }]) === undefined);
  }

  refusalOf({ place }: LogModel, records: readonly Pick<RecordInput, 'key'>[]): CommitlogError | undefined {
    const { index } = place!;
    if (place === this.stalled?.place) return new CommitlogError('UNAVAILABLE', 'no quorum', { retryable: true });
    for (const ancestor of ancestorsOf(index, place!)) {
      const log = this.partitions[ancestor.index]!;
      if (!log.isDeleted && log.place!.generationEnds[ancestor.generation] === undefined)
        return new CommitlogError('UNAVAILABLE', 'the partition waits for a fence', { retryable: true });
    }
    const fence = this.#fences.get(index);
    const isRefused = fence !== undefined && records.some(({ key }) => hasMoved(key!, index, fence));
    return isRefused ? toCommitlogError(keyMoved(this.#name, index, fence)) : undefined;
  }

  #place(index: number, partitioning: Partitioning): void {
    const log = this.partitions[index];
    const generationEnds = log?.place?.generationEnds ?? partitioning.earlierCounts?.map(() => 0) ?? [];
    const place = { ...partitioning, of: this.#name, index, generationEnds };
    if (log === undefined) this.partitions.push(this.#logs.create(partitionName(this.#name, index), undefined, place));
    else this.#logs.describe(Object.assign(log, { place }));
  }

  /** The first call fences a partition, and the second one publishes its end. */
  #fence(log: LogModel): void {
    const place = log.place!;
    if (this.#fences.get(place.index)?.count === place.count) {
      log.place = {
        ...place,
        generationEnds: place.earlierCounts!.map((_, at) => place.generationEnds[at] ?? log.end),
      };
      this.#logs.describe(log);
    }
    this.#fences.set(place.index, place);
  }
}
