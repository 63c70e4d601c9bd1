import { describe, expect, it } from 'vitest';
import { History } from '../../src/state/history.js';

const deleted = (revision: number) => [{ key: `${revision} `.padEnd(100, '.') }];

describe('History', () => {
  it('forgets changes that are too old', () => {
    const history = new History({ historyMs: 1000, historyBytesMax: 2 ** 20 }, 7);
    for (const [at, timeMs] of [0, 500, 1400].entries()) history.add(deleted(8 + at), timeMs);
    expect(history.first).toBe(9);
    expect([8, 9, 10, 11].map((revision) => history.at(revision))).toEqual([
      undefined,
      deleted(9),
      deleted(10),
      undefined,
    ]);
  });

  it('forgets the oldest changes when it becomes too large, but never the newest', () => {
    const history = new History({ historyMs: 1000, historyBytesMax: 100_000 });
    for (let revision = 1; revision <= 5000; revision += 1) history.add(deleted(revision), 0);
    expect(history.first).toBeGreaterThan(4500);
    for (let revision = history.first; revision <= 5000; revision += 1)
      expect(history.at(revision)).toEqual(deleted(revision));
    const small = new History({ historyMs: 1000, historyBytesMax: 1 });
    small.add(deleted(1), 0);
    expect(small.at(1)).toEqual(deleted(1));
  });

  it('counts the memory of a deletion, and not only its key', () => {
    const history = new History({ historyMs: 1000, historyBytesMax: 100_000 });
    // Each change takes about 70 KB.
    const events = Array.from({ length: 1000 }, (_, at) => ({ key: `k/${at}` }));
    for (let revision = 1; revision <= 10; revision += 1) history.add(events, 0);
    expect(history.first).toBe(10);
  });

  it('does not keep the changes of keys that are not watched', () => {
    const history = new History({ historyMs: 1000, historyBytesMax: 200_000, unwatchedPrefixes: ['cursors/'] });
    history.add([{ key: 'cursors/a' }, { key: 'log' }], 0);
    for (let revision = 2; revision <= 5000; revision += 1) history.add([{ key: `cursors/${revision}` }], 0);
    expect(history.at(1)).toEqual([{ key: 'log' }]);
    expect(history.at(5000)).toEqual([]);
  });
});
