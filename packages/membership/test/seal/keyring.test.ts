import { expect, test } from 'vitest';
import { Keyring } from '../../src/index.js';

const key = (value: number): Uint8Array => new Uint8Array(32).fill(value);

test('refuses a key of another length and says what it expected', () => {
  expect(() => new Keyring(new Uint8Array(16))).toThrow('this key must have 32 bytes, got 16');
});

test('refuses steps of a rotation that would cut off members', () => {
  const ring = new Keyring(key(1));
  expect(() => ring.use(key(2))).toThrow('install it first');
  expect(() => ring.remove(key(1))).toThrow('use another first');
  ring.install(key(2));
  ring.use(key(2));
  ring.remove(key(1));
  ring.remove(key(1));
  expect(ring.size).toBe(1);
});

test('refuses more keys than a keyring holds', () => {
  const ring = new Keyring(key(0), [1, 2, 3, 4, 5, 6, 7].map(key));
  ring.install(key(7));
  expect(() => ring.install(key(8))).toThrow('exceeds the limit');
});

test('copies keys from their buffers', () => {
  const secret = key(1);
  const ring = new Keyring(secret);
  const { id } = ring.primary;
  secret.fill(9);
  expect(ring.find(id)!.secret).toEqual(key(1));
});

test('refuses a key that is text, whose letters would become zeros', () => {
  const text = 'correct horse battery staple 123' as never;
  const refusal = expect.objectContaining({ code: 'ERR_MEMBERSHIP_KEY', message: expect.not.stringMatching(/horse/) });
  expect(() => new Keyring(text)).toThrow(refusal);
  expect(() => new Keyring(undefined as never)).toThrow(refusal);
  const ring = new Keyring(key(1), [key(2)]);
  expect(() => ring.install(text)).toThrow(refusal);
  expect(() => ring.remove(Buffer.from(key(2)).toString('hex') as never)).toThrow(refusal);
});
