import type { LogRecord } from '@commitlog/client';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { type Format, formats, type Invocation, printed, type Result } from '../../src/invocation.js';
import { facts } from '../../src/presentation/facts.js';
import { visibleOutput } from '../../src/presentation/invisible.js';
import { table } from '../../src/presentation/table.js';
import { toYaml } from '../../src/presentation/yaml.js';
import { printerOf } from '../../src/records/record-printer.js';
import { outputInto } from '../command-line.js';

const texts = ['a\u001b[2J', 'a\u009b2J', 'a\u007f', 'a\rb', 'a\\\u202eb\nc', 'a\u2028b', 'a\u{e0041}'];
const plain = /^[\n -~]+$/;
const print = (result: Result, format: Format): string =>
  printed(result, { format, world: { out: { hasColors: true } } } as Invocation, toYaml);

it.each(texts)('escapes a result in each format, and keeps its value (%#)', (text) => {
  const result = { json: { [text]: text, count: 1 }, text };
  for (const format of formats) expect(print(result, format)).toMatch(plain);
  expect(JSON.parse(print(result, 'json'))).toEqual(result.json);
  expect(parse(print(result, 'yaml'))).toEqual(result.json);
});

it('colours the first paragraph of a result', () => {
  const result = { json: {}, text: 'up\u001b\n\nrest\n', paint: 'green' } as const;
  expect(print(result, 'table')).toBe('\u001b[32mup\\x1b\u001b[39m\n\nrest\n');
});

it('keeps a cell on its line and in its column', () => {
  expect(table(['a', 'b'], [['x\ny', 'z']])).toBe('  a     b\n  x\\ny  z\n');
  expect(facts([['host', 'x\n\u202e']])).toBe('  host  x\\n\\u{202e}\n');
});

it('escapes messages', () => {
  const written: Buffer[] = [];
  visibleOutput(outputInto(written)).write('no log \u001b[2J\n');
  expect(written.join('')).toBe('no log \\x1b[2J\n');
});

it('escapes records for a terminal, and gives a pipe their bytes', async () => {
  const value = Buffer.from(texts.join(''));
  const records = [{ offset: 0, timeMs: 0, key: value, value, headers: [] } as unknown as LogRecord<Uint8Array>];
  const options = { format: 'value', delimiter: Buffer.alloc(0) } as const;
  for (const format of formats) {
    expect((await printerOf(format, options, { isTerminal: true })).records(records)).toMatch(plain);
  }
  expect((await printerOf('table', options, { isTerminal: false })).records(records)).toEqual(value);
});
