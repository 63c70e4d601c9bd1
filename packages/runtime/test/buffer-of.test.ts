import { expect, it } from 'vitest';
import { bufferOf } from '../src/index.js';

it('gives a part of an array the methods of a Buffer, without a copy', () => {
  const bytes = new TextEncoder().encode('one two three');
  const buffer = bufferOf(bytes.subarray(4, 7));
  expect(buffer.toString()).toBe('two');

  buffer.write('2nd');
  expect(new TextDecoder().decode(bytes)).toBe('one 2nd three');
});
