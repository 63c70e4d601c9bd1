import { createTestCluster } from '@commitlog/agent';
import { type Commitlog, type CommitlogError, connect } from '@commitlog/client';
import { isStub, records } from '@commitlog/record';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import { beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { type BackupOptions, backUp, listPoints, verifyBackup } from '../src/index.js';
import { keptPoints } from '../src/points.js';
import { planRestore } from '../src/restore/restore-plan.js';
import { sourceIn } from '../src/restore/restore-source.js';
import { everyOperation, killableBackup } from './killable-backup.js';

const dayMs = 86_400_000;

let cluster: Awaited<ReturnType<typeof createTestCluster>>;
let client: Commitlog;
beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 1 });
  return () => cluster.stop();
});
beforeEach(async () => {
  client = await connect({ servers: cluster.addresses, insecure: true, deadline: '2min' });
  return () => client.close();
});

/** Replaces the only value of the log `users`. */
async function overwrite(value: string): Promise<void> {
  await client.log('users').append(Buffer.from(value), { key: 'key' });
  await client.logs.compact('users');
}

describe.each(['directory', 'bucket'])('in a %s', (kind) => {
  async function withUsers(settings: { readonly partitions?: number } = {}) {
    await client.logs.delete('users').catch((error: CommitlogError) => {
      if (error.code !== 'LOG_NOT_FOUND') throw error;
    });
    await client.logs.create('users', { compact: true, ...settings });
    const backup = await killableBackup(kind);
    const { time, open } = backup;
    const startMs = time.nowMs;
    vi.spyOn(client, 'clusterTimeMs').mockImplementation(async () => time.nowMs);
    const sourceAt = (atMs: number) => sourceIn([open().place], { files: nodeFiles, clock: nodeClock }, { atMs });
    return {
      ...backup,
      warningsOn: async (day: number) => (await sourceAt(startMs + day * dayMs)).warnings,
      runOn: (day: number, options?: BackupOptions, operationsMax?: number) => {
        time.nowMs = startMs + day * dayMs;
        return backUp(open(operationsMax).place, client, options);
      },
      /** What each point that lists the log restores, as `day value`. */
      points: async (): Promise<string[]> => {
        const found: string[] = [];
        for (const { timeMs } of await listPoints(open().place, { log: 'users' })) {
          const options = { keep: 'oldest', signal: new AbortController().signal, onProgress() {} } as const;
          const plan = await planRestore(await sourceAt(timeMs!), { ...options, trustsCopies: false });
          expect(plan.lost).toEqual([]);
          const values: string[] = [];
          for (const { batches } of plan.others) {
            for await (const batch of batches) {
              if (!isStub(batch)) for (const { value } of records(batch)) values.push(`${Buffer.from(value!)}`);
            }
          }
          found.push(`${Math.round((timeMs! - startMs) / dayMs)} ${values}`);
        }
        return found;
      },
    };
  }

  it('restores each point whole after a compaction and a trim', async () => {
    const { runOn, points, warningsOn } = await withUsers();
    await overwrite('<ann>');
    await runOn(0);
    await overwrite('<bob>');
    await runOn(1);
    await client.logs.trim('users', { before: 2 });
    await runOn(2);
    await overwrite('<cid>');
    expect(await runOn(3)).toMatchObject({ earlierCopies: [{ log: 'users' }, { log: 'users' }] });

    expect(await points()).toEqual(['0 <ann>', '1 <bob>', '2 ', '3 <cid>']);
    expect(await warningsOn(0)).toEqual([]);
  });

  it('warns of a point that an earlier release has stored', async () => {
    const { runOn, open, warningsOn } = await withUsers();
    await overwrite('<ann>');
    await runOn(0);
    await runOn(1);
    const { place } = open();
    const [point] = await keptPoints(place);
    const { logs, ...contents } = await point!.read();
    const earlier = { ...contents, logs: logs.map((log) => ({ ...log, series: undefined })) };
    const options = { isOneLog: false, repairs: false };
    await place.change((change) => change.keep(point!.name, earlier).then(() => change.publish()), options);

    expect(await warningsOn(0)).toEqual([expect.stringContaining('"users" may lack the keys')]);
  });

  it('removes a former copy after 30 days, but keeps the last copy of a deleted log', async () => {
    const { runOn, points, has, open } = await withUsers();
    await overwrite('<ann>');
    await runOn(0);
    await overwrite('<bob>');
    await runOn(10);
    await client.logs.delete('users');
    await runOn(29);
    expect(await points()).toEqual(['0 <ann>', '10 <bob>']);

    await runOn(31);
    await runOn(90);
    expect([await points(), await has('<ann>')]).toEqual([['10 <bob>'], false]);
    expect(await verifyBackup(open().place)).toMatchObject({ isSound: true });
  });

  it('keeps the copy of the previous run, and those within --keep-within', async () => {
    const { runOn, points, has } = await withUsers();
    await overwrite('<ann>');
    await runOn(0);
    await overwrite('<bob>');
    await runOn(40);
    await runOn(50, { keepWithinMs: 60 * dayMs });
    expect(await points()).toEqual(['0 <ann>', '40 <bob>', '50 <bob>']);

    await runOn(61, { keepWithinMs: 60 * dayMs });
    expect(await has('<ann>')).toBe(false);
  });

  it('removes no former copy by its age if the clock is wrong', async () => {
    const { runOn, points, time } = await withUsers();
    await overwrite('<ann>');
    await runOn(0);
    await overwrite('<bob>');
    await runOn(1);
    const trueMs = time.nowMs + dayMs;
    vi.spyOn(client, 'clusterTimeMs').mockResolvedValue(trueMs);
    await runOn(400);
    expect(await points()).toContain('0 <ann>');
  });

  it('removes the copy of a point that is thinned out', async () => {
    const { runOn, has } = await withUsers();
    for (const [at, value] of ['<ann>', '<bob>', '<cid>'].entries()) {
      await overwrite(value);
      await runOn(at / 100);
    }
    await runOn(5);
    expect([await has('<ann>'), await has('<bob>'), await has('<cid>')]).toEqual([true, false, true]);
  });

  it('lists no part of a partitioned log after one partition has lost its copy', async () => {
    const { runOn, points } = await withUsers({ partitions: 2 });
    const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
    for (const key of keys) await client.log('users').append(Buffer.from(key), { key });
    await runOn(0);
    await client.logs.trim('users/0', { before: 1 });
    await runOn(20);
    await runOn(31);
    expect((await points()).map((point) => point.split(' ')[0])).toEqual(['20', '31']);
  });

  it('keeps each point whole if a run is killed at any operation', everyOperation, async () => {
    const { runOn, points, has, save, open } = await withUsers();
    await overwrite('<ann>');
    await runOn(0);
    await overwrite('<bob>');
    await runOn(20);
    await overwrite('<cid>');
    const putBack = await save();
    for (let operations = 0, isKilled = true; isKilled; operations += 1) {
      await putBack();
      isKilled = await runOn(31, {}, operations).then(
        () => false,
        () => true,
      );
      const left = await points();
      expect(left).toContain('20 <bob>');
      expect(['0 <ann>', '20 <bob>', '31 <cid>']).toEqual(expect.arrayContaining(left));

      await runOn(32);
      expect((await points()).filter((point) => point !== '31 <cid>')).toEqual(['20 <bob>', '32 <cid>']);
      expect(await has('<ann>'), `after ${operations} operations`).toBe(false);
      expect(await verifyBackup(open().place)).toMatchObject({ isSound: true, unusedCopies: [expect.any(String)] });
    }
  });
});
