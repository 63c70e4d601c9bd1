import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { bodyCrcOf, checkBatch, encodeBatch, headerBytes } from '@commitlog/record';
import { expect, it, vi } from 'vitest';
import { useFastCrc32 } from '../../src/node/fast-crc.js';

it('the optional package computes the checksums of zlib, for each length and position', () => {
  const log = vi.fn<() => void>();
  useFastCrc32({ debug: log, info: log, warn: log, error: log });
  expect(log).not.toHaveBeenCalled();
  const source = Buffer.alloc(2 ** 20).map((_, at) => Math.imul(at, at) >>> 7);
  const lengths = [...Array.from({ length: 600 }, (_, more) => 4000 + more), 65_536, 1_000_000];
  for (const length of lengths) {
    const batch = encodeBatch([{ value: source.subarray(0, length) }]);
    expect(bodyCrcOf(batch)).toBe(crc32(batch.subarray(headerBytes)));
    const at = length % 67;
    expect(checkBatch(Buffer.concat([Buffer.alloc(at), batch]), at)).toBe(batch.length);
  }
});

it('a node that may not load native code says so, and stores long batches', async () => {
  const program = `
    import { connect } from 'commitlog';
    import { createTestCluster } from 'commitlog/testing';

    const log = (_, message) => console.error(message);
    const cluster = await createTestCluster({ nodes: 1, logger: { debug: log, info: log, warn: log, error: log } });
    const client = await connect({ servers: cluster.addresses, insecure: true, deadlineMs: 120_000 });
    const { offset } = await client.append(crypto.getRandomValues(Buffer.alloc(10_000)));
    console.log((await client.get(offset)).value.length);
    await client.close();
    await cluster.stop();
  `;
  const options = ['--no-addons', '--input-type=module'];
  const cwd = new URL('../../../..', import.meta.url);
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...options, '--eval', program], { cwd });
  expect(stderr).toContain('using slower checksums');
  expect(stdout).toBe('10000\n');
});
