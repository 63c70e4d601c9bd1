import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { recordBytesMax } from '../../src/records/limits.js';
import { recordsIn } from '../../src/records/records-in.js';

async function keyed(input: string | Buffer): Promise<unknown[]> {
  const format = { format: 'value', delimiter: Buffer.from('\n'), keyField: 'a.id' } as const;
  const found: unknown[] = [];
  for await (const group of recordsIn(Readable.from([Buffer.from(input)]), format))
    for (const { options, value } of group) found.push([options.key, value.toString()]);
  return found;
}

it.each([
  ['{ "a": {"id": "Zo\\u00eb"} }', 'Zoë'],
  ['{"a":{"id":7.0}}', '7'],
  ['{"x":"\\" 1\\\\","a":{"id":9007199254740993}}', '9007199254740993'],
  ['{"a.id":0}', '0'],
])('takes the key from %s, and keeps the line', async (line, key) => {
  expect(await keyed(line)).toEqual([[key, line]]);
});

it.each(['utf8', 'utf16le'] as const)('reads a file from Windows in %s', async (encoding) => {
  expect(await keyed(Buffer.from('\uFEFF{"a":{"id":1}}\r\n\r\n', encoding))).toEqual([['1', '{"a":{"id":1}}\r']]);
});

it.each([
  ['{"a":1}', 'no such field'],
  ['{"a":{"id":null}}', 'found null'],
  ['{"a":{"id":{}}}', 'found an object'],
  ['[{"a":{"id":1}}]', 'one JSON array'],
  ['[\r\n  {"a":{"id":1}}\r\n]', 'found a JSON array'],
  ['[{"a":{"id":1}},\n{"a":{"id":2}}]', 'found a JSON array'],
  ['{"a":{"id":1}}\r{"a":{"id":2}}\r', 'end with CR'],
  ['[INFO] started\r', 'not valid JSON'],
  ['{', 'not valid JSON'],
])('refuses %j', async (line, problem) => {
  await expect(keyed(`\n${line}`)).rejects.toThrow(new RegExp(`^line 2 .*${problem}`));
});

it.each([
  ['[{},', 'found a JSON array'],
  ['{}\r', 'end with CR'],
])('names the cause in an input of %j that is larger than a record', async (part, problem) => {
  await expect(keyed(Buffer.alloc(recordBytesMax + 9, part))).rejects.toThrow(problem);
});
