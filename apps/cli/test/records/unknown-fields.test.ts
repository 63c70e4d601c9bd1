import { expect, it } from 'vitest';
import { recordOfJson } from '../../src/records/record-json.js';

const read = (fields: object) => recordOfJson(Buffer.from(JSON.stringify({ value: 'x', ...fields })), 7);

it.each([
  [{ Key: 'a' }, 'line 7 is not a record: the field "Key" would not be stored: did you mean "key"?'],
  [{ headers: [{ key: 'h', Value: 'v' }] }, 'the header field "Value" would not be stored: did you mean "value"?'],
  [{ '\u001b[2J': 1 }, 'the field "\\x1b[2J" would not be stored: expected one of key, value'],
])('refuses %j', (fields, message) => {
  expect(() => read(fields)).toThrow(message);
});

it('accepts what consume prints', () => {
  const printed = { log: 'a', partition: 0, offset: 1, term: 1, timeMs: 1, producerTimeMs: 1, keyBase64: '/w==' };
  expect(read(printed)?.options.key).toEqual(Buffer.of(255));
});
