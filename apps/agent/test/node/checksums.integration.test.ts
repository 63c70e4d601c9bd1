import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { bodyCrcOf, checkBatch, encodeBatch, headerBytes, useCrc32 } from '@commitlog/record';
import { crc32 as nativeCrc32 } from '@node-rs/crc32';
import { expect, it, onTestFinished } from 'vitest';

it('@node-rs/crc32 computes the checksums of zlib, for each length and position', () => {
  useCrc32(nativeCrc32);
  onTestFinished(() => useCrc32(crc32));
  const source = Buffer.alloc(2 ** 20).map((_, at) => Math.imul(at, at) >>> 7);
  const lengths = [...Array.from({ length: 600 }, (_, more) => 4000 + more), 65_536, 1_000_000];
  for (const length of lengths) {
    const batch = encodeBatch([{ value: source.subarray(0, length) }]);
    expect(bodyCrcOf(batch)).toBe(crc32(batch.subarray(headerBytes)));
    const at = length % 67;
    expect(checkBatch(Buffer.concat([Buffer.alloc(at), batch]), at)).toBe(batch.length);
  }
});

it('the SDK and a test cluster store long batches without native code', async () => {
  const program = `
    import { connect } from 'commitlog';
    import { createTestCluster } from 'commitlog/testing';

    const cluster = await createTestCluster({ nodes: 1 });
    const client = await connect({ servers: cluster.addresses, insecure: true, deadline: '120s' });
    const { offset } = await client.log('default').append(crypto.getRandomValues(Buffer.alloc(10_000)));
    console.log((await client.log('default').get(offset)).value.length);
    await client.close();
    await cluster.stop();
  `;
  const options = ['--no-addons', '--input-type=module'];
  const cwd = new URL('../../../..', import.meta.url);
  const { stdout } = await promisify(execFile)(process.execPath, [...options, '--eval', program], { cwd });
  expect(stdout).toBe('10000\n');
});
