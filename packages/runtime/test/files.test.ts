import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { hasErrorCode, LockedError } from '../src/index.js';

test('recognizes errors by their code, and rejects other values', () => {
  const full = Object.assign(new Error('full'), { code: 'ENOSPC' });
  expect(hasErrorCode(full, 'EIO', 'ENOSPC')).toBe(true);
  expect(hasErrorCode(full, 'EIO')).toBe(false);
  expect(hasErrorCode(new Error('ENOSPC'), 'ENOSPC')).toBe(false);
  expect(hasErrorCode({ code: 'ENOSPC' }, 'ENOSPC')).toBe(false);
  expect(hasErrorCode(undefined, 'ENOSPC')).toBe(false);
});

test('recognizes the code of an error from another realm, as under Jest', () => {
  const missing: unknown = runInNewContext("Object.assign(new Error('missing'), { code: 'ENOENT' })");
  expect(hasErrorCode(missing, 'ENOENT')).toBe(true);
});

test('the error of a refused lock names the directory, its owner and the remedy', () => {
  const error = new LockedError('/data', 'process 4711');
  expect(hasErrorCode(error, 'LOCKED')).toBe(true);
  expect(error).toMatchObject({ name: 'LockedError', directory: '/data', holder: 'process 4711' });
  expect(error.message).toBe('/data is in use by process 4711: stop it first, or use another directory');
});
