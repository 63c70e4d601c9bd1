import { Buffer } from 'node:buffer';
import type { Appended, CommitlogError } from '@commitlog/client';
import { count, range, some } from '../presentation/quantity.js';

const lineFeed = Buffer.from('\n');

/** Where a record stands in the input; both numbers begin at 1. */
export interface InputPosition {
  readonly record: number;
  readonly line: number;
  /** The log or partition that gets the record. */
  readonly log: string;
}

/** Follows the outcomes of an input's records. */
export type InputReport = Pick<
  AppendedInput,
  'unit' | 'acknowledged' | 'failed' | 'lines' | 'result' | 'summary' | 'report'
>;

/** What the input is made of, for people. */
export function unitOf(delimiter: Buffer): 'line' | 'record' {
  return delimiter.includes(lineFeed) ? 'line' : 'record';
}

/**
 * Which part of an input is in the log. A producer appends in order and without gaps, so everything
 * up to the last acknowledged record is there, and nothing after the last one whose outcome is
 * unknown.
 */
export class AppendedInput {
  records = 0;
  first: Appended | undefined;
  last: Appended | undefined;
  readonly unit: 'line' | 'record';
  #acknowledgedLine = 0;
  #unknownLine = 0;
  /** The log of the records whose outcome is unknown. */
  #log = '';

  constructor(delimiter: Buffer) {
    this.unit = unitOf(delimiter);
  }

  acknowledged(place: Appended, { line }: InputPosition): void {
    this.records += 1;
    this.first ??= place;
    this.last = place;
    this.#acknowledgedLine = line;
  }

  failed(error: unknown, { line, log }: InputPosition): void {
    if ((error as CommitlogError).outcome !== 'unknown') return;
    this.#unknownLine = Math.max(this.#unknownLine, line);
    this.#log = log;
  }

  /**
   * For programs: the input is in the log up to `appendedLines`, and perhaps up to `possibleLines`.
   */
  get lines(): { readonly appendedLines: number; readonly possibleLines: number } {
    const appendedLines = this.#acknowledgedLine;
    return { appendedLines, possibleLines: Math.max(appendedLines, this.#unknownLine) };
  }

  /** For programs: what was appended. */
  get result(): object {
    return { records: this.records, firstOffset: this.first?.offset ?? null, lastOffset: this.last?.offset ?? null };
  }

  /** Such as `appended 3 records, offsets 7 to 9`. */
  get summary(): string {
    if (this.first === undefined || this.last === undefined) return 'appended nothing';
    const [first, last] = [this.first.offset, this.last.offset];
    const isAlone = last - first + 1 === this.records;
    const where = isAlone
      ? `offset${first === last ? '' : 's'} ${range(first, last)}`
      : `between offsets ${count(first)} and ${count(last)}`;
    return `appended ${some(this.records, 'record')}, ${where}`;
  }

  /** Up to where the input is in the log, and how to continue. */
  get report(): string {
    const { appendedLines, possibleLines } = this.lines;
    const { unit } = this;
    const certain =
      appendedLines === 0
        ? 'Nothing of the input is in the log'
        : `The input is in the log up to and including ${unit} ${count(appendedLines)}`;
    if (possibleLines === appendedLines) return `${certain}.\n`;
    const possible = `${unit}${possibleLines === appendedLines + 1 ? '' : 's'} ${range(appendedLines + 1, possibleLines)}`;
    const command =
      this.last === undefined
        ? `commitlog consume --log ${this.#log} --last 10`
        : `commitlog consume --log ${this.#log} --from ${this.last.offset + 1}`;
    return `${certain}, perhaps also ${possible}: sent, but not acknowledged.
Before you continue, see what is there: ${command}
`;
  }
}
