import { ApiError } from '@commitlog/api';
import { encodeBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { recordErrorsOf } from '../src/errors.js';

it('names the records without a key, if they are the reason for a refusal', () => {
  const value = Buffer.from('tea');
  const batch = encodeBatch([{ value }, { key: value, value }, { value }]);
  const errorsOf = (problem: string) =>
    recordErrorsOf(new ApiError('INVALID_REQUEST', 'refused', { metadata: { problem } }), batch);
  expect(errorsOf('no-key')).toEqual([{ batchIndex: 0 }, { batchIndex: 2 }]);
  expect(errorsOf('not-json')).toEqual([]);
});
