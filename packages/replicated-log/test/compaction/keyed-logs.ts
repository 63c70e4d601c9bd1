import { encodeBatch, isTombstone, nullHeader, type RecordInput } from '@commitlog/record';
import type { TombstoneSearch } from '../../src/compaction/needed-tombstones.js';
import type {
  CompactionPolicy,
  CompactionProgress,
  ReadOptions,
  ReplicatedLogSettings,
  ServedLog,
} from '../../src/index.js';
import { Logs } from '../logs.js';

/** Three members of a compacted log with small kept entries. */
export class KeyedLogs extends Logs {
  policy: CompactionPolicy | undefined = { minAgeMs: 0, tombstoneMs: 60_000 };
  isCurrent = async (): Promise<boolean> => true;
  tombstoneSearch: TombstoneSearch | undefined;
  readonly runs: string[] = [];

  constructor(seed: string, settings: Partial<ReplicatedLogSettings> = {}) {
    const compaction = { entryBytes: 400, headMs: 0, ...settings.compaction };
    super(seed, { isCompacted: true, ...settings, compaction });
    this.asksForSpace = 'freeBytes';
    this.compaction = {
      policy: () => this.policy,
      isCurrent: () => this.isCurrent(),
      tombstoneSearch: () => this.tombstoneSearch,
      onRun: (outcome) => void this.runs.push(outcome),
    };
  }

  /** Appends one batch for each text. See {@link keyed}. */
  async write(...texts: readonly string[]): Promise<void> {
    const leader = await this.leading();
    await this.settled(Promise.all(texts.map((text) => leader.append(encodeBatch(keyed(text))))));
  }

  /** Compacts the log, and returns the last answer. */
  async compact(except?: number): Promise<CompactionProgress> {
    let progress = await this.settled((await this.leading(except)).compact());
    for (let polls = 0; !progress.isDone && progress.problem === undefined; polls += 1) {
      if (polls === 1000) throw new Error(`the compaction does not end: ${JSON.stringify(progress)}`);
      await this.pass(20);
      progress = await this.settled((await this.leading(except)).compact(progress.since));
    }
    return progress;
  }

  /** Stops the members, none of which may have failed. */
  async finish(): Promise<void> {
    if (this.failures.length > 0) throw new AggregateError(this.failures, 'members have failed');
    await this.stop();
  }

  /** The records that the leader serves. */
  async served(options: Partial<ReadOptions> = {}): Promise<string> {
    return await this.settled(textOf(await this.leading(), options));
  }
}

/** `a=1 b` is a value for the key `a` and a tombstone for `b`. `-=1` has no key. */
export function keyed(text: string): RecordInput[] {
  return text.split(' ').map((each) => {
    const [key, value] = each.split('=');
    const headers = value === undefined ? [{ key: nullHeader }] : [];
    return { key: key === '-' ? undefined : Buffer.from(key!), value: Buffer.from(value ?? ''), headers };
  });
}

/** The records of a log in the same form, each after its offset. */
export async function textOf(log: ServedLog, options: Partial<ReadOptions> = {}): Promise<string> {
  const found: string[] = [];
  for await (const record of log.records({ from: 'start', ...options })) {
    found.push(
      `${record.offset}:${record.key ?? (record.value.length === 0 ? 'stub' : '-')}${isTombstone(record) ? '' : `=${record.value}`}`,
    );
  }
  return found.join(' ');
}
