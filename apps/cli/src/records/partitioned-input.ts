import type { Appended } from '@commitlog/client';
import { count, range, some } from '../presentation/quantity.js';
import { numeric, table } from '../presentation/table.js';
import { AppendedInput, type InputPosition, type InputReport, unitOf } from './appended-input.js';

/** Maximum number of partitions in a report for people. */
const rowsMax = 8;

/**
 * Which part of an input is in a partitioned log. Each partition gets its records without gaps, but
 * a failure may stop the partitions at different lines.
 */
export class PartitionedInput implements InputReport {
  readonly unit: InputReport['unit'];
  readonly #delimiter: Buffer;
  readonly #isScattered: () => boolean;
  readonly #partitions: Map<string, AppendedInput> = new Map();
  /** This record and all before it are acknowledged. */
  readonly #complete: { record: number; line: number } = { record: 0, line: 0 };
  /** The lines of later acknowledged records, by their numbers. */
  readonly #ahead: Map<number, number> = new Map();

  /**
   * @param isScattered whether the user cannot tell the partition of a line, because it has no key
   * or the log has grown. The report then says nothing about single partitions
   */
  constructor(delimiter: Buffer, isScattered: () => boolean = () => false) {
    this.#isScattered = isScattered;
    this.unit = unitOf(delimiter);
    this.#delimiter = delimiter;
  }

  acknowledged(place: Appended, at: InputPosition): void {
    this.#of(at).acknowledged(place, at);
    this.#ahead.set(at.record, at.line);
    const complete = this.#complete;
    while (this.#ahead.has(complete.record + 1)) {
      complete.record += 1;
      complete.line = this.#ahead.get(complete.record)!;
      this.#ahead.delete(complete.record);
    }
  }

  failed(error: unknown, at: InputPosition): void {
    this.#of(at).failed(error, at);
  }

  get lines(): InputReport['lines'] & { readonly partitions?: readonly object[] } {
    const partitions = this.#sorted.map(([log, { lines }]) => ({ log, ...lines }));
    const possibleLines = Math.max(0, ...partitions.map((each) => each.possibleLines));
    return { appendedLines: this.#complete.line, possibleLines, ...(!this.#isScattered() && { partitions }) };
  }

  get result(): object {
    return { records: this.#records, partitions: this.#sorted.map(([log, { result }]) => ({ log, ...result })) };
  }

  get summary(): string {
    const [first] = this.#partitions;
    if (first === undefined) return 'appended nothing';
    if (this.#partitions.size === 1) return `${first[1].summary} of "${first[0]}"`;
    return `appended ${some(this.#records, 'record')} to ${some(this.#partitions.size, 'partition')}`;
  }

  get report(): string {
    const { appendedLines, possibleLines } = this.lines;
    const { unit } = this;
    if (possibleLines === 0) return 'Nothing of the input is in the log.\n';
    const certain =
      appendedLines === 0 ? '' : `The input is in the log up to and including ${unit} ${count(appendedLines)}.\n`;
    if (possibleLines === appendedLines) return certain;
    const doubtful = `${unit}s ${range(appendedLines + 1, possibleLines)}`;
    const doubt = `${certain}The log may have some of ${doubtful}. If you repeat them, it gets these twice`;
    if (this.#isScattered()) return `${doubt}.\n`;
    const rows = this.#sorted
      .slice(0, rowsMax)
      .map(([log, { lines }]) => [log, count(lines.appendedLines), count(lines.possibleLines)]);
    const hidden = this.#partitions.size - rows.length;
    const others = hidden === 0 ? '' : `and ${some(hidden, 'other partition')}. With --json, the error lists all.\n`;
    const columns = ['partition', numeric(`last acknowledged ${unit}`), numeric(`last sent ${unit}`)];
    return `${doubt}:\n${table(columns, rows)}${others}`;
  }

  get #records(): number {
    return this.#complete.record + this.#ahead.size;
  }

  get #sorted(): readonly (readonly [string, AppendedInput])[] {
    return [...this.#partitions].sort(([one], [other]) => one.localeCompare(other, 'en', { numeric: true }));
  }

  #of({ log }: InputPosition): AppendedInput {
    if (!this.#partitions.has(log)) this.#partitions.set(log, new AppendedInput(this.#delimiter));
    return this.#partitions.get(log)!;
  }
}
