import { expect, it } from 'vitest';
import { recordOfJson } from '../../src/records/record-json.js';
import { UnknownFields } from '../../src/records/unknown-fields.js';

function warningsOf(...lines: object[]): string[] {
  const warnings: string[] = [];
  const unknown = new UnknownFields((message) => warnings.push(message));
  for (const [at, line] of lines.entries())
    recordOfJson(Buffer.from(JSON.stringify({ value: 'x', ...line })), at + 1, unknown);
  return warnings;
}

it('warns once of each unknown field, also in headers', () => {
  expect(warningsOf({ Key: 'a' }, { Key: 'b', headers: [{ key: 'h', Value: 'v' }] })).toEqual([
    'line 1: the unknown field "Key" is not stored: did you mean "key"?',
    'line 2: the unknown header field "Value" is not stored: did you mean "value"?',
  ]);
});

it('accepts what consume prints', () => {
  expect(warningsOf({ log: 'a', offset: 1, term: 1, timeMs: 1, producerTimeMs: 1, keyBase64: '/w==' })).toEqual([]);
});

it('limits the warnings, and escapes the names', () => {
  const warnings = warningsOf(...Array.from({ length: 50 }, (_, at) => ({ [`\u001b${at}`]: 1 })));
  expect(warnings).toHaveLength(10);
  expect(warnings[0]).toContain('"\\x1b0"');
});
