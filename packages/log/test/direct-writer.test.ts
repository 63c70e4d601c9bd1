import type { OpenFile } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import { DirectWriter } from '../src/direct-writer.js';
import type { LogDirectory } from '../src/directory.js';

it('keeps the incomplete block outside the buffer pool until the next write', async () => {
  const heads: Buffer[] = [];
  const writeDirect = async ([head]: readonly Buffer[]): Promise<boolean> => heads.push(head!) > 0;
  const file = { read: async () => 0, writeDirect } as unknown as OpenFile;
  const writer = new DirectWriter({ fence: { check: () => {} } } as LogDirectory, 'segment', file);
  await writer.write([Buffer.from('one')], 3, 0);
  await writer.write([Buffer.from('two')], 3, 3);
  expect([heads[1]!.toString(), heads[1]!.buffer.byteLength]).toEqual(['one', 3]);
});
