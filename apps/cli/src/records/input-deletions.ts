import { Buffer } from 'node:buffer';
import { setMaxListeners } from 'node:events';
import type { KeyedAppendOptions, PartitionedLog, RecordOptions } from '@commitlog/client';
import type { Target } from '../log-client.js';
import { findLog } from '../log-lists.js';
import { count } from '../presentation/quantity.js';
import type { InputReport } from './appended-input.js';
import type { InputProducer } from './input-producer.js';
import type { InputRecord } from './records-in.js';

export interface InputDeletionsSettings {
  /** Whether each record is a tombstone. */
  readonly tombstone: boolean;
  /** Replaces the key and the headers of each record. */
  readonly shared: RecordOptions;
}

export interface InputDeletionsComponents {
  readonly target: Target;
  readonly producer: Pick<InputProducer, 'partitioned'>;
  readonly signal: AbortSignal;
  readonly warn: (message: string) => void;
}

const nullValues = [Buffer.from('null'), Buffer.from('null\r')];

/** Completes the deletions of an input in all partitions, and warns of those that erase nothing. */
export class InputDeletions {
  /** Number of tombstones in other partitions than those of their keys. */
  strayTombstones = 0;
  /** Whether a partition was not searched, so that deleted keys may stay there. */
  isIncomplete = false;
  /** No later line has deleted anything in other partitions. */
  #deletingLine = 0;
  readonly #settings: InputDeletionsSettings;
  readonly #with: InputDeletionsComponents;
  #nullWarning: Promise<void> | undefined;

  constructor(settings: InputDeletionsSettings, components: InputDeletionsComponents) {
    this.#settings = settings;
    this.#with = components;
    // Each deletion of a group listens.
    setMaxListeners(0, components.signal);
  }

  /**
   * Passes the records on. A tombstone waits until its key has left the other partitions, so an
   * acknowledged line is a complete deletion.
   */
  async *recordsOf(groups: AsyncIterable<readonly InputRecord[]>): AsyncGenerator<InputRecord> {
    const { tombstone, shared } = this.#settings;
    const { target, signal } = this.#with;
    for await (const group of groups) {
      const strays: Promise<void>[] = [];
      const before = { line: this.#deletingLine, tombstones: this.strayTombstones };
      for (const { value, options, line, isTombstone = tombstone } of group) {
        const key = shared.key ?? options.key;
        // A compacted log refuses this record, which ends the input.
        if (key === undefined) break;
        if (isNull(value)) this.#nullWarning ??= this.#warnOfNull(line);
        if (!isTombstone || target.partitioned === undefined) continue;
        this.#deletingLine = line;
        strays.push(this.#deleteStray(target.partitioned, { ...options, ...shared, key, signal }));
      }
      if (strays.length > 0) {
        await Promise.all(strays);
        if (signal.aborted) return;
      }
      if (this.strayTombstones === before.tombstones) this.#deletingLine = before.line;
      for (const record of group) yield record;
    }
  }

  /** The report of an input that has ended early, with the deletions that are ahead of it. */
  reportOf({ report, lines, unit }: InputReport): {
    text: string;
    details: InputReport['lines'] & { deletingLines?: number };
  } {
    const deletingLines = this.#deletingLine;
    if (deletingLines <= lines.appendedLines) return { text: report, details: lines };
    const ahead = `Tombstones up to ${unit} ${count(deletingLines)} may have deleted keys that another partitioner had written. To complete these deletions, repeat the input from ${unit} ${count(lines.appendedLines + 1)}.\n`;
    return { text: `${lines.possibleLines === 0 ? '' : report}${ahead}`, details: { ...lines, deletingLines } };
  }

  /** Gives the remaining warnings. Never throws. */
  async finish(): Promise<void> {
    const { target, warn } = this.#with;
    await this.#nullWarning;
    if (this.#settings.tombstone && (await isCompacted(target)) === false) {
      warn(`the log "${target.name}" is not compacted, so it keeps the earlier values of the key`);
    }
  }

  async #deleteStray(target: PartitionedLog<Uint8Array>, options: KeyedAppendOptions): Promise<void> {
    // A command that has lost its `--name` must delete nothing more.
    const append = this.#with.producer.partitioned!.appendStray;
    try {
      const { tombstones, warning } = await target.deleteStray(options, append);
      this.strayTombstones += tombstones;
      if (warning === undefined || this.isIncomplete) return;
      this.isIncomplete = true;
      this.#with.warn(warning.message);
    } catch (error) {
      if (!this.#with.signal.aborted) throw error;
    }
  }

  async #warnOfNull(line: number): Promise<void> {
    if (!(await isCompacted(this.#with.target))) return;
    this.#with.warn(
      `line ${line} has the value null, so its key stays. Only a tombstone deletes a key: use --tombstone, or "tombstone":true with --format ndjson`,
    );
  }
}

function isNull(value: Buffer): boolean {
  return nullValues.some((each) => each.length === value.length && each.equals(value));
}

/** @returns `undefined` if that is unknown */
async function isCompacted({ client, name, partitioned }: Target): Promise<boolean | undefined> {
  // The records are in the log, also if the catalog does not answer.
  const log = await findLog(client.logs, partitioned?.partitions[0]?.name ?? name).catch(() => undefined);
  return log && log.compaction !== undefined;
}
