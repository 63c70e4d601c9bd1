import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { deriveKey } from '../../src/seal/key-derivation.js';

const secret = new Uint8Array(32).fill(1);
const prefix = 'commitlog membership stream 1 hello back';

// Members of different releases must derive the same keys. These are the bytes of release 0.5.0.
test.each([
  ['one salt', 16, 'commitlog', '27f3095ab6513fa2bc661fcfc2b04477dcc7f0424978d38a957384c3d151405f'],
  ['two salts', 32, 'commitlog', '37227a12a859e5f9fc7587a92ce960bec763bf3c543c6d6929e42914d67f16ad'],
  ['the longest cluster name', 32, '€'.repeat(255), '2c7ee463ed1b83834a0d37564282a2801badd068a0304fbe04fdbab2444b3ac8'],
])('derives the same key as other releases from %s', (_, saltBytes, cluster, expected) => {
  const key = deriveKey(secret, new Uint8Array(saltBytes).fill(2), `${prefix} ${cluster}`);
  expect(Buffer.from(key).toString('hex')).toBe(expected);
});
