import { Buffer } from 'node:buffer';
import type { LogRecord } from '@commitlog/client';
import { bufferOf } from '@commitlog/runtime';
import { InvalidArgumentError } from 'commander';
import { type Format, formatNamed } from '../invocation.js';
import { visibleJson, visibleLines } from '../presentation/invisible.js';
import type { Output } from '../world.js';
import { recordJson } from './record-json.js';
import { recordLine } from './record-line.js';

/** How records are printed. */
export interface PrintingOptions {
  readonly format: 'value' | 'line' | Format;
  readonly delimiter: Buffer;
}

/** Records as text or bytes. */
export interface RecordPrinter {
  readonly head: string;
  /** @param log its name, for records of several logs */
  records(records: readonly LogRecord<Uint8Array>[], log?: string): string | Buffer;
  tail(nextOffset: number | undefined): string;
}

/** `--format ndjson` means the same as `--output ndjson`. Pipes and files get exact values. */
export async function printerOf(
  output: Format,
  options: PrintingOptions,
  { isTerminal }: Pick<Output, 'isTerminal'>,
): Promise<RecordPrinter> {
  const toJson: (value: object) => string = isTerminal ? visibleJson : JSON.stringify;
  const format = options.format === 'value' || options.format === 'line' ? output : options.format;
  const lines = (print: (record: LogRecord<Uint8Array>, log: string | undefined) => string): RecordPrinter => ({
    head: '',
    records: (records, log) => records.map((record) => print(record, log)).join(''),
    tail: () => '',
  });
  if (format === 'ndjson') return lines((record, log) => `${toJson({ log, ...recordJson(record) })}\n`);
  if (format === 'yaml') {
    const { toYaml } = await import('../presentation/yaml.js');
    return lines((record, log) => toYaml([{ ...(log !== undefined && { log }), ...recordJson(record) }]));
  }
  if (format === 'json') {
    let between = '';
    return {
      ...lines((record, log) => {
        const text = `${between}${toJson({ log, ...recordJson(record) })}`;
        between = ',';
        return text;
      }),
      head: '{"records":[',
      tail: (nextOffset) => `],"nextOffset":${nextOffset ?? null}}\n`,
    };
  }
  if (options.format === 'line')
    return lines((record, log) => `${log === undefined ? '' : `${log}  `}${recordLine(record)}`);
  if (isTerminal)
    return lines(({ value }) => `${visibleLines(bufferOf(value).toString())}${options.delimiter.toString()}`);
  return {
    head: '',
    records: (records) => Buffer.concat(records.flatMap(({ value }) => [value, options.delimiter])),
    tail: () => '',
  };
}

/** @throws InvalidArgumentError */
export function recordFormat(text: string): PrintingOptions['format'] {
  const format = text === 'value' || text === 'line' ? text : formatNamed(text);
  if (format !== undefined && format !== 'table') return format;
  throw new InvalidArgumentError('Allowed choices are value, line.');
}
