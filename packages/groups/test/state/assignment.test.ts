import { SeededRandom } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { assign, type Candidate } from '../../src/state/assignment.js';

const logs = Array.from({ length: 12 }, (_, at) => `log${at}`);

function candidates(count: number, of: readonly string[] = logs): Candidate[] {
  return Array.from({ length: count }, (_, at) => ({ id: `m${at}`, logs: new Set(of) }));
}

function sizes(assigned: ReadonlyMap<string, string>): number[] {
  const members = [...assigned.values()];
  return [...new Set(members)]
    .map((id) => members.filter((other) => other === id).length)
    .sort((one, other) => one - other);
}

describe('assignment of logs to members', () => {
  it('shares the logs evenly, and moves only what a new member needs', () => {
    const first = assign({ logs, candidates: candidates(3), ownerOf: () => undefined, canMove: true });
    expect(sizes(first)).toEqual([4, 4, 4]);
    const next = assign({ logs, candidates: candidates(4), ownerOf: (log) => first.get(log), canMove: true });
    expect(sizes(next)).toEqual([3, 3, 3, 3]);
    expect(logs.filter((log) => next.get(log) !== first.get(log))).toHaveLength(3);
  });

  it('gives each log to a member that reads it, and keeps a balanced assignment', () => {
    const random = new SeededRandom('assignment');
    for (let run = 0; run < 200; run += 1) {
      const members = Array.from({ length: 1 + random.below(5) }, (_, at) => ({
        id: `m${at}`,
        logs: new Set(logs.filter(() => random.below(3) > 0)),
      }));
      const wanted = logs.filter((log) => members.some((member) => member.logs.has(log)));
      const owners = new Map(logs.map((log) => [log, `m${random.below(7)}`]));
      const assigned = assign({ logs: wanted, candidates: members, ownerOf: (log) => owners.get(log), canMove: true });
      expect([...assigned.keys()].sort()).toEqual([...wanted].sort());
      const load = (id: string) => [...assigned.values()].filter((other) => other === id).length;
      for (const [log, id] of assigned) {
        const readers = members.filter((member) => member.logs.has(log));
        expect(readers.map((reader) => reader.id)).toContain(id);
        for (const reader of readers) expect(load(id) - load(reader.id)).toBeLessThan(2);
      }
      const again = assign({ logs: wanted, candidates: members, ownerOf: (log) => assigned.get(log), canMove: true });
      expect(again).toEqual(assigned);
    }
  });

  it('moves nothing while some owners are unknown', () => {
    const members = candidates(2);
    const assigned = assign({ logs, candidates: members, ownerOf: () => 'm0', canMove: false });
    expect(sizes(assigned)).toEqual([12]);
  });
});
