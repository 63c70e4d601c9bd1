import type { Log } from '@commitlog/log';
import { expect, it } from 'vitest';
import { appendBig, batchOf, behind, big, quiet, refused, valuesOf, World, words } from './world.js';

type Change = (log: Log) => Promise<unknown>;

const before = words(1, 3);

/** Each with the values of the log after it. */
const changes: ReadonlyArray<readonly [string, Change, readonly string[]]> = [
  ['a roll', (log) => log.append(big('b4')), words(1, 4)],
  ['a truncation', (log) => log.truncateAfter(1), ['b1']],
  ['a trim', (log) => log.trimBefore(3), ['b3']],
  ['a reset', (log) => log.reset(behind(50)), []],
  ['an append after a rest', (log) => log.rest().then(() => log.append(batchOf('b4'))), words(1, 4)],
];

/** Lets a sync of the hard state fail, some promise callbacks after a change has begun. */
async function failDuring(change: Change, callbacks: number) {
  const world = new World();
  const log = await world.open();
  await appendBig(log, 1, 3);
  const lateOperations: string[] = [];
  world.disk.onOperation = ({ method, path }) => {
    if (log.fencedBy !== undefined && /write|sync|rename/.test(method)) lateOperations.push(`${method} ${path}`);
  };
  world.disk.inject({ method: 'sync', path: /HARDSTATE$/, code: 'EIO' });
  const changing = Promise.allSettled([change(log)]);
  for (let left = callbacks; left > 0; left -= 1) await Promise.resolve();
  await refused(log.saveHardState({ ...log.hardState, term: 5 }), 'fenced');
  const [{ status }] = await changing;
  await quiet();
  await log.close();
  world.disk.onOperation = undefined;
  return { isDone: status === 'fulfilled', lateOperations, values: await valuesOf(await world.open()) };
}

it.each(changes)('stops %s at any step when a sync of another file fails', async (_, change, after) => {
  for (let callbacks = 0; ; callbacks += 1) {
    const { isDone, lateOperations, values } = await failDuring(change, callbacks);
    expect(lateOperations).toEqual([]);
    expect(isDone ? [after] : [before, after]).toContainEqual(values);
    if (isDone) return;
    expect(callbacks, 'the change succeeds if the failure comes late enough').toBeLessThan(1000);
  }
});
