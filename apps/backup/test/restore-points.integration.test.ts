import { createTestCluster } from '@commitlog/agent';
import { type Commitlog, connect } from '@commitlog/client';
import { appendTimeOf, isStub, records } from '@commitlog/record';
import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { type BackupPlace, backUp, listPoints, verifyBackup } from '../src/index.js';
import { planRestore } from '../src/restore/restore-plan.js';
import { sourceIn } from '../src/restore/restore-source.js';
import { killableBackup } from './killable-backup.js';

const dayMs = 86_400_000;
const names = ['a', 'b', 'table'] as const;
/** More with BACKUP_RUNS=200. */
const numRuns = Number(process.env.BACKUP_RUNS ?? 4);

/** Each record of each log as `offset time key value`, and the cursors of the group `readers`. */
interface State {
  readonly logs: Record<string, { readonly records: string[]; readonly end: number }>;
  readonly cursors: Record<string, number>;
}

const name = fc.constantFrom(...names);
const steps = fc.array(
  fc.oneof(
    { weight: 5, arbitrary: fc.record({ kind: fc.constant('append'), name, count: fc.integer({ min: 1, max: 9 }) }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('trim'), name, share: fc.constantFrom(0.3, 0.6, 1) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('delete', 'consume'), name }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('compact') }) },
    {
      weight: 6,
      arbitrary: fc.record({
        kind: fc.constant('run'),
        afterDays: fc.constantFrom(0.01, 0.01, 1, 3, 20),
        keepsDays: fc.constantFrom(undefined, undefined, 2, 10),
        // The share of the last run's operations after which this one is killed.
        killedAt: fc.option(fc.integer({ min: 1, max: 130 }), { freq: 2, nil: undefined }),
      }),
    },
  ),
  { minLength: 25, maxLength: 35 },
);

let client: Commitlog;
let stop: () => Promise<void>;
beforeAll(async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  client = await connect({ servers: cluster.addresses, insecure: true, deadline: '1min' });
  stop = () => client.close().then(() => cluster.stop());
});
afterAll(() => stop());

const lineOf = (offset: number, timeMs: number, key: Uint8Array | undefined | null, value: Uint8Array | null): string =>
  `${offset} ${timeMs} ${Buffer.from(key ?? [])} ${Buffer.from(value ?? [])}`;

async function stateOfCluster(): Promise<State> {
  const state: State = { logs: {}, cursors: {} };
  for await (const { name: log } of client.logs.list()) {
    if (log === 'default') continue;
    const reading = client.log(log).read({ from: 'start' });
    const lines: string[] = [];
    for await (const { offset, timeMs, key, value } of reading) lines.push(lineOf(offset, timeMs, key, value));
    state.logs[log] = { records: lines, end: reading.nextOffset ?? 0 };
  }
  const group = await client.groups.describe('readers').catch(() => undefined);
  for (const { log, cursor } of group?.logs ?? []) if (log in state.logs) state.cursors[log] = cursor;
  return state;
}

/** What a restore writes to the new cluster. */
async function stateOfPoint(place: BackupPlace, atMs: number): Promise<State> {
  const source = await sourceIn([place], { files: nodeFiles, clock: nodeClock }, { atMs });
  const options = {
    keep: 'oldest',
    trustsCopies: true,
    signal: new AbortController().signal,
    onProgress() {},
  } as const;
  const plan = await planRestore(source, options);
  expect(plan.lost).toEqual([]);
  const state: State = { logs: {}, cursors: {} };
  for (const { id, name: log, batches, emptyAt } of plan.others) {
    const lines: string[] = [];
    for await (const batch of batches) {
      if (isStub(batch)) continue;
      for (const { offset, key, value } of records(batch)) lines.push(lineOf(offset, appendTimeOf(batch), key, value));
    }
    state.logs[log] = { records: lines, end: emptyAt?.nextOffset ?? 0 };
    const cursor = source.groups[0]?.cursors.get(id);
    if (cursor !== undefined) state.cursors[log] = cursor;
  }
  return state;
}

it.each(['directory', 'bucket'])('each listed point of a %s restores what the cluster had at its run', async (kind) => {
  const seen = { points: 0, kills: 0, forgotten: 0 };
  const property = fc.property(steps, async (all) => {
    for await (const { name: log } of client.logs.list()) if (log !== 'default') await client.logs.delete(log);
    await client.groups.delete('readers').catch(() => {});
    const { time, open } = await killableBackup(kind);
    vi.spyOn(client, 'clusterTimeMs').mockImplementation(async () => time.nowMs);
    const states = new Map<number, State>();
    let [appended, operations] = [0, 60];

    const run = async (keepsDays: number | undefined, killedAt: number | undefined): Promise<void> => {
      states.set(time.nowMs, await stateOfCluster());
      const keepWithinMs = keepsDays && keepsDays * dayMs;
      const { place, used } = open(killedAt && Math.ceil((operations * killedAt) / 100));
      const isComplete = await backUp(place, client, { keepWithinMs }).then(
        () => true,
        (error) => {
          if (killedAt === undefined) throw error;
          seen.kills += 1;
          return false;
        },
      );
      if (isComplete) operations = used();
      const reader = open().place;
      if ((await reader.kind()) === 'empty') return;
      const times = (await listPoints(reader)).map(({ timeMs }) => timeMs!);
      const oldestMs = isComplete && keepWithinMs ? time.nowMs - keepWithinMs : 0;
      expect(times.slice(0, -2).filter((ms) => ms < oldestMs)).toEqual([]);
      expect(!isComplete || times.at(-1) === time.nowMs, 'a complete run stores its point').toBe(true);
      if (times.length < states.size) seen.forgotten += 1;
      for (const timeMs of times) {
        const [found, expected] = [await stateOfPoint(reader, timeMs), structuredClone(states.get(timeMs)!)];
        if (found.logs.table === undefined && timeMs < time.nowMs - 30 * dayMs) {
          delete expected.logs.table;
          delete expected.cursors.table;
        }
        expect(found, `the point of ${new Date(timeMs).toISOString()}`).toEqual(expected);
        seen.points += 1;
      }
    };

    for (const step of all) {
      const before = await stateOfCluster();
      const log = before.logs['name' in step ? step.name : 'table'];
      if (step.kind === 'run') {
        time.nowMs += step.afterDays * dayMs;
        await run(step.keepsDays, step.killedAt);
      } else if (step.kind === 'append') {
        await client.logs.create(step.name, step.name === 'table' ? { compact: true } : {});
        const values = Array.from({ length: step.count }, () => Buffer.from(`value-${++appended}`));
        await client.log(step.name).appendBatch(values.map((value, at) => ({ key: `k${at % 4}`, value })));
      } else if (log === undefined) continue;
      else if (step.kind === 'trim') await client.logs.trim(step.name, { before: Math.floor(log.end * step.share) });
      else if (step.kind === 'compact') await client.logs.compact('table');
      else if (step.kind === 'delete') await client.logs.delete(step.name);
      else for await (const _ of client.log(step.name).read({ cursor: 'readers' }));
    }
    time.nowMs += 1000;
    await run(undefined, undefined);
    expect(await verifyBackup(open().place)).toMatchObject({ isSound: true });
  });
  await fc.assert(property, { numRuns, endOnFailure: true });
  for (const count of Object.values(seen)) expect(count).toBeGreaterThan(3);
});
