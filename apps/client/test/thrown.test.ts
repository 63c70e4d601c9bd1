import { expect, it } from 'vitest';
import { stackText } from '../src/node/stack-text.js';
import { describeThrown } from '../src/thrown.js';

const withCode = (error: Error, code: string) => Object.assign(error, { code });
const refused = (address: string) => withCode(new Error(`connect ECONNREFUSED ${address}`), 'ECONNREFUSED');
const bothRefused = withCode(new AggregateError([refused('::1:5432'), refused('127.0.0.1:5432')]), 'ECONNREFUSED');
const request = { headers: { Authorization: 'Bearer hunter2' } };

it.each([
  [new RangeError('too old'), 'RangeError: too old'],
  [
    new TypeError('fetch failed', { cause: refused('127.0.0.1:80') }),
    'TypeError: fetch failed; caused by Error: connect ECONNREFUSED 127.0.0.1:80',
  ],
  [
    bothRefused,
    'AggregateError (ECONNREFUSED); caused by Error: connect ECONNREFUSED ::1:5432; and Error: connect ECONNREFUSED 127.0.0.1:5432',
  ],
  [new Error('the query failed: deadlock', { cause: new Error('deadlock') }), 'Error: the query failed: deadlock'],
  [{ code: 'card_declined', message: 'The card was declined' }, 'The card was declined (card_declined)'],
  [{ error: { message: 'no such user' } }, 'an object with the fields error; caused by no such user'],
  [new Response('', { status: 502 }), 'status: 502'],
  ['no such user', 'no such user'],
  [undefined, 'undefined'],
  [Object.create(null), 'an object without a message'],
])('describes thrown value %#', (thrown, text) => {
  expect(describeThrown(thrown)).toBe(text);
});

it.each([
  Object.assign(new Error('status 502'), { config: request, token: 'hunter2' }),
  { status: 401, token: 'hunter2', request },
  { token: 'hunter2' },
  new Error('the call failed', { cause: { authorization: 'hunter2' } }),
])('leaves out the secrets of thrown value %#', (thrown) => {
  expect(describeThrown(thrown) + stackText(thrown)).not.toContain('hunter2');
});

it('ends in a cycle, in a long list, and at a getter that throws', () => {
  const cycle = new Error('again');
  cycle.cause = new Error('and once more', { cause: cycle });
  const many = new AggregateError(Array.from({ length: 1000 }, (_, at) => new Error(`number ${at}`)));
  const hostile = new Proxy({}, { get: () => expect.unreachable() });
  expect(describeThrown(cycle)).toBe('Error: again; caused by Error: and once more');
  expect(describeThrown(many).match(/number/g)).toHaveLength(5);
  expect(describeThrown(hostile)).toBe('a value that cannot be printed');
});

it('prints the stacks of the errors of an AggregateError', () => {
  expect(stackText(bothRefused)).toMatch(/caused by Error: connect ECONNREFUSED ::1.*caused by .* 127\.0\.0\.1/s);
});
