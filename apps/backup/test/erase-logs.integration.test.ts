import { createTestCluster } from '@commitlog/agent';
import { connect } from '@commitlog/client';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { backUp, type ErasureOptions, eraseLogs, verifyBackup } from '../src/index.js';
import { everyOperation, killableBackup } from './killable-backup.js';

describe.each(['directory', 'bucket'])('in a %s', (kind) => {
  /** Two points, with one copy each of the compacted log `ada`, which is then deleted. */
  async function withBackup() {
    const cluster = await createTestCluster({ nodes: 1 });
    const client = await connect({ servers: cluster.addresses, insecure: true, deadline: '2min' });
    onTestFinished(() => client.close().then(() => cluster.stop()));
    const backup = await killableBackup(kind);
    const { time, open } = backup;
    vi.spyOn(client, 'clusterTimeMs').mockImplementation(async () => time.nowMs);
    const run = async (): Promise<string[]> => {
      const warnings: string[] = [];
      time.nowMs += 1000;
      await backUp(open().place, client, { onWarning: (message) => void warnings.push(message) });
      return warnings;
    };
    await client.logs.create('ada', { compact: true });
    for (const value of ['<first>', '<second>']) {
      await client.log('ada').append(Buffer.from(value), { key: 'key' });
      await client.logs.compact('ada');
      await run();
    }
    await client.logs.delete('ada');
    const putBack = await backup.save();
    return {
      ...{ ...backup, client, run },
      /** Calls `check` after a kill at each operation. */
      killEach: async (options: ErasureOptions, check: () => Promise<void>): Promise<void> => {
        for (let operations = 0, isKilled = true; isKilled; operations += 1) {
          await putBack();
          const { place, used } = open(operations);
          await eraseLogs(place, options).catch((error: unknown) => {
            if (used() <= operations) throw error;
          });
          isKilled = used() > operations;
          expect(await verifyBackup(open().place), `after ${operations} operations`).toMatchObject({ isSound: true });
          await check();
        }
      },
      /** A kill at the very end leaves nothing to find. */
      eraseAgain: async (options: ErasureOptions): Promise<void> => {
        await eraseLogs(open().place, options).catch((error: Error) => {
          if (!error.message.includes('has no log')) throw error;
        });
      },
    };
  }

  it('completes an erasure that was killed at any operation', everyOperation, async () => {
    const { killEach, eraseAgain, has } = await withBackup();
    await killEach({ name: 'ada' }, async () => {
      await eraseAgain({ name: 'ada' });
      expect([await has('<first>'), await has('<second>')]).toEqual([false, false]);
      // A bucket deletes its previous list last, or with the next change.
      expect(kind === 'directory' && (await has('"ada"'))).toBe(false);
    });
  });

  it('completes it after another run too, which warns of it', everyOperation, async () => {
    const { killEach, eraseAgain, has, run } = await withBackup();
    const warnings: string[] = [];
    await killEach({ name: 'ada' }, async () => {
      warnings.push(...(await run()));
      await eraseAgain({ name: 'ada' });
      expect([await has('<first>'), await has('<second>'), await has('"ada"')]).toEqual([false, false, false]);
    });
    expect(warnings).toContainEqual(expect.stringContaining('was interrupted'));
  });

  it('completes the erasure of earlier copies that was killed at any operation', everyOperation, async () => {
    const { killEach, has, open } = await withBackup();
    const options = { name: 'ada', onlyEarlierCopies: true };
    await killEach(options, async () => {
      await eraseLogs(open().place, options);
      expect([await has('<first>'), await has('<second>')]).toEqual([false, true]);
    });
  });

  it('keeps the last copy of a deleted log if it erases only earlier ones', async () => {
    const { run, has, open } = await withBackup();
    await run();
    await eraseLogs(open().place, { name: 'ada', onlyEarlierCopies: true });
    expect([await has('<first>'), await has('<second>')]).toEqual([false, true]);
  });

  it('erases no log that a run has added after the question', async () => {
    const { client, run, has, open } = await withBackup();
    const confirm = async (): Promise<void> => {
      await client.logs.create('adam');
      await client.log('adam').append(Buffer.from('<new>'));
      await run();
    };
    await eraseLogs(open().place, { name: 'ada', isPrefix: true, confirm });
    expect([await has('<second>'), await has('<new>')]).toEqual([false, true]);
  });
});
