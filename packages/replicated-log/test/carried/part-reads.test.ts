import { Watermark } from '@commitlog/log';
import { encodeBatch, recordsFrom, stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { CarriedBatches } from '../../src/carried/carried-batches.js';
import { CarriedLogs } from '../../src/carried/carried-logs.js';
import { ownerTagOf } from '../../src/carried/entry-owners.js';
import { encodeCarried } from '../../src/entries/carried-batch.js';
import { LogState } from '../../src/state/log-state.js';

const rounds = 30;

/** Logs that were written in turn, by a member that has restarted since. */
function afterRestart(ids: readonly string[]) {
  const carried = new CarriedLogs({ rangeBytes: 8192 });
  const state = new LogState(undefined, carried);
  const entries: Buffer[] = [];
  for (let round = 0; round < rounds; round += 1) {
    for (const log of ids) {
      const entry = encodeCarried({
        kind: 'append',
        log,
        batch: encodeBatch([{ value: Buffer.from(`${log} ${round}`) }]),
      });
      stampBatch(entry, { index: entries.push(entry), term: 1, baseOffset: 0, appendTime: 1 });
      state.apply(entry);
    }
  }
  carried.resume(carried.encode());
  /** The number of entries in each request to the group's log. */
  const requests: number[] = [];
  const readEach = async (indexes: readonly number[]): Promise<Buffer[]> => {
    if (indexes.length > 0) requests.push(indexes.length);
    return indexes.map((index) => Buffer.from(entries[index - 1]!));
  };
  const valuesOf = async (id: string): Promise<string[]> => {
    const applied = new Watermark(entries.length);
    const log = new CarriedBatches({ carried: carried.of(id), groupLog: { readEach }, applied });
    return [...recordsFrom((await log.read({ from: 'start' })).bytes, 0)].map(({ value }) => value.toString());
  };
  return { carried, requests, valuesOf };
}

const ids = Array.from({ length: 10 }, (_, at) => `log${at}`);
const expected = (id: string): string[] => Array.from({ length: rounds }, (_, round) => `${id} ${round}`);

test('readers that begin together search each entry once', async () => {
  const { requests, valuesOf } = afterRestart(ids);
  expect(await Promise.all(ids.map(valuesOf))).toEqual(ids.map(expected));
  // Once for its owner, and once for its reader.
  expect(requests.reduce((sum, count) => sum + count)).toBe(2 * rounds * ids.length);
});

test('reads only the entries of a log, with one request for all of its parts', async () => {
  const { carried, requests, valuesOf } = afterRestart(ids);
  await Promise.all(ids.slice(1).map(valuesOf));
  await valuesOf('log0');
  expect(carried.of('log0').parts.length).toBeGreaterThan(3);
  requests.length = 0;
  expect(await valuesOf('log0')).toEqual(expected('log0'));
  expect(requests).toEqual([rounds]);
});

test('tells apart two logs with the same tag', async () => {
  let twin = 0;
  while (ownerTagOf(`twin${twin}`) !== ownerTagOf('log0')) twin += 1;
  const { valuesOf } = afterRestart(['log0', `twin${twin}`]);
  expect([await valuesOf('log0'), await valuesOf(`twin${twin}`)]).toEqual([expected('log0'), expected(`twin${twin}`)]);
});
