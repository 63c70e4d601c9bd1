import { Buffer } from 'node:buffer';
import { expect, it, onTestFinished, vi } from 'vitest';
import { newStream } from '../src/requests.js';

const expiring = (time: string) => () => newStream({ 'stream-expires-at': time }, Buffer.alloc(0));

it('blames the client for a day that does not exist, but not for a missing Temporal', () => {
  expect(expiring('2030-02-30T12:00:00Z')).toThrow('Stream-Expires-At must be a time');
  vi.stubGlobal('Temporal', undefined);
  onTestFinished(() => void vi.unstubAllGlobals());
  expect(expiring('2030-01-31T12:00:00Z')).toThrow(TypeError);
});
