import type { groupsV1 } from '@commitlog/api/client';
import { encodeBatch, type RecordInput, type RecordView, records, stampBatch } from '@commitlog/record';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { GroupConsumer } from '../../src/group/group-consumer.js';
import { GroupSyncs } from '../../src/group/membership/syncs.js';
import { ReadTurns } from '../../src/group/reading/read-turns.js';
import { checkedSettings } from '../../src/group/settings.js';
import type { BatchSource, GroupProducer, GroupWorld, OutputLogs, ProducerOwner } from '../../src/group/world.js';
import { CommitlogError, text, type WorkerSettings } from '../../src/index.js';

export const leaseMs = 3000;

interface ModelProducer {
  readonly id: number;
  epoch: number;
  lastOffset: number | undefined;
}

/** A cluster in memory, for one consumer, with a clock that a test moves. */
export class ModelWorld implements GroupWorld {
  readonly clock = new SimulatedClock();
  readonly random = new SeededRandom(1);
  readonly host = 'test';
  /** The records of each log. */
  readonly logs = new Map<string, RecordInput[]>();
  /** The first offset of each log that retention has left. Default: 0. */
  readonly starts = new Map<string, number>();
  /** The offsets of each log that compaction has removed. The last one must stay. */
  readonly removed = new Map<string, readonly number[]>();
  /** What the cluster says that the consumer has. Its ids are the names. */
  assigned: groupsV1.AssignedLog[] = [];
  /** The member that has them. Default: each. */
  owner: string | undefined;
  /** The cursors that were saved. */
  readonly cursors = new Map<string, number>();
  /** The progress that was saved. `undefined`: the cluster stores none. */
  progress: Map<string, groupsV1.StoredProgress> | undefined;
  /** The requests of the consumer, oldest first. */
  readonly requests: groupsV1.GroupMember[] = [];
  /** Fails all calls with this error. */
  trouble: CommitlogError | undefined;
  /** Fails the next append after, or instead of, its effect. */
  nextAppend: 'lost' | 'answer lost' | undefined;
  /** The largest dead letter, as a batch, in bytes. */
  letterBytesMax = Number.POSITIVE_INFINITY;
  /** Number of reads that are open, and its maximum. */
  openReads = 0;
  openReadsMax = 0;
  /** By the names of the output log and of the input log. */
  readonly producers = new Map<string, ModelProducer>();
  /** The number of partitions of each partitioned log. */
  readonly partitioned = new Map<string, number>();
  /** The logs whose producers cannot append. */
  readonly stalled = new Set<string>();
  readonly #waiting = new Set<() => void>();

  async sync({ members }: groupsV1.SyncRequest): Promise<groupsV1.SyncResponse> {
    if (this.trouble !== undefined) throw this.trouble;
    const states = members.map((member) => {
      this.requests.push(member);
      for (const { logId, epoch, cursor, progress } of member.held) {
        const isOwn = this.assigned.some((log) => log.logId === logId && log.epoch === epoch);
        const isReleased = member.held.some((held) => held.logId === logId && held.isReleased);
        if (cursor !== undefined && (isOwn || isReleased)) this.cursors.set(logId, Number(cursor));
        if (progress !== undefined)
          this.progress?.set(logId, { ...progress, counts: { values: progress.counts ?? [] } });
      }
      const owned = this.owner === undefined || this.owner === member.memberId ? this.assigned : [];
      const none = this.progress && { sequence: 0, data: Buffer.alloc(0) };
      const logs = owned.map((log) => ({ ...log, progress: this.progress?.get(log.logId) ?? none }));
      return { error: undefined, logs, leaseMs, syncEveryMs: 1000 };
    });
    return { members: states };
  }

  assign(log: string, { epoch = 1, cursor = 0, resetEpoch = 0 } = {}): void {
    const others = this.assigned.filter(({ logId }) => logId !== log);
    this.assigned = [...others, { log, logId: log, epoch, cursor: BigInt(cursor), skipped: 0n, resetEpoch }];
  }

  /** Adds records with these values. `a:1` has the key `a`. */
  put(log: string, ...values: readonly string[]): void {
    this.add(
      log,
      values.map((value) => ({ value: Buffer.from(value), key: Buffer.from(value.split(':')[0]!) })),
    );
  }

  valuesOf(log: string): string[] {
    return (this.logs.get(log) ?? []).map(({ value }) => Buffer.from(value).toString());
  }

  add(log: string, added: readonly RecordInput[]): number {
    const all = [...(this.logs.get(log) ?? []), ...added];
    this.logs.set(log, all);
    for (const wake of this.#waiting) wake();
    this.#waiting.clear();
    return all.length - 1;
  }

  read(log: string, { offset, signal }: Parameters<GroupWorld['read']>[1]): BatchSource {
    const endOffset = (): number => this.logs.get(log)?.length ?? 0;
    const start = (): number => this.starts.get(log) ?? 0;
    const removed = (): readonly number[] => this.removed.get(log) ?? [];
    const batchOf = (firstOffset: number, nextOffset: number): Buffer => {
      const batch = encodeBatch(this.logs.get(log)!.slice(firstOffset, nextOffset));
      stampBatch(batch, { index: 1, term: 1, baseOffset: firstOffset, appendTime: 1 });
      return batch;
    };
    const changed = (): Promise<void> =>
      new Promise((resolve) => {
        const wake = (): void => {
          signal.removeEventListener('abort', wake);
          resolve();
        };
        this.#waiting.add(wake);
        signal.addEventListener('abort', wake);
      });
    const opened = (change: number): void => {
      this.openReads += change;
      this.openReadsMax = Math.max(this.openReadsMax, this.openReads);
    };
    return {
      get endOffset() {
        return endOffset();
      },
      async *[Symbol.asyncIterator]() {
        opened(1);
        for (let next = offset; !signal.aborted;) {
          if (next < start()) {
            opened(-1);
            throw new CommitlogError('OFFSET_OUT_OF_RANGE', 'trimmed', { start: start() });
          }
          if (next === endOffset()) await changed();
          else if (removed().includes(next)) next += 1;
          else {
            const firstOffset = next;
            next = Math.min(endOffset(), ...removed().filter((offset) => offset > firstOffset));
            yield { bytes: batchOf(firstOffset, next), firstOffset, nextOffset: next, term: 1, timeMs: 1 };
          }
        }
        opened(-1);
      },
    };
  }

  async appendDeadLetters({
    logId,
    batch,
    furtherOffsets,
  }: groupsV1.AppendDeadLettersRequest): Promise<groupsV1.AppendDeadLettersResponse> {
    if (batch.length > this.letterBytesMax) throw new CommitlogError('TOO_LARGE', 'the batch is too large');
    this.add(`${logId}.dead`, [...records(Buffer.from(batch))]);
    return { log: `${logId}.dead`, baseOffset: 0n, furtherOffsets: furtherOffsets.map(() => 0n) };
  }

  async append(log: string, record: RecordInput): Promise<void> {
    this.add(log, [record]);
  }

  async openProducer(log: string, { inputId }: ProducerOwner): Promise<GroupProducer> {
    if (this.trouble !== undefined) throw this.trouble;
    const name = `${log} ${inputId}`;
    const producer = this.producers.get(name) ?? { id: 1, epoch: 0, lastOffset: undefined };
    this.producers.set(name, producer);
    producer.epoch += 1;
    const { id, epoch, lastOffset } = producer;
    return {
      id,
      lastOffset,
      append: async (added) => {
        const failure = this.stalled.has(log) ? 'lost' : this.nextAppend;
        this.nextAppend = undefined;
        if (epoch !== producer.epoch) throw new CommitlogError('PRODUCER_FENCED', 'fenced');
        if (failure !== 'lost') producer.lastOffset = this.add(log, added);
        if (failure !== undefined) throw new CommitlogError('DEADLINE_EXCEEDED', failure);
        return producer.lastOffset!;
      },
      close() {},
    };
  }

  async findOutput(log: string): Promise<OutputLogs> {
    const length = this.partitioned.get(log);
    if (length === undefined) return { logs: [{ log }] };
    return { hash: 'crc32', logs: Array.from({ length }, (_, at) => ({ log: `${log}/${at}` })) };
  }

  async get(log: string, offset: number): Promise<Pick<RecordView, 'headers'>> {
    const [view] = records(encodeBatch([this.logs.get(log)![offset]!]));
    return view!;
  }

  consumer(settings: Partial<WorkerSettings<string>> = {}): GroupConsumer<string> {
    const checked = checkedSettings({ group: 'billing', logs: '*', ...settings }, text());
    return new GroupConsumer(checked, {
      world: this,
      syncs: new GroupSyncs(this),
      turns: new ReadTurns(this.clock, 64),
    });
  }

  /** Lets this time pass, with all that happens in it. */
  async pass(ms: number): Promise<void> {
    const endMs = this.clock.monotonicMs() + ms;
    for (;;) {
      // All promises settle before the next event.
      await new Promise<void>((resolve) => void setImmediate(resolve));
      const nextMs = this.clock.nextTimerMs();
      if (nextMs === undefined || nextMs > endMs) break;
      this.clock.runNext();
    }
    this.clock.advanceTo(endMs);
  }
}
