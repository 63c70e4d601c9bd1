import { SeededRandom } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { assign, type Candidate, memberLogsMax } from '../../src/state/assignment.js';
import { planOf } from '../../src/state/kafka-plan.js';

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

/** The rule of `assign` without its shortcuts, for logs that all have an owner. */
function balancedSlowly(members: readonly Candidate[], owners: ReadonlyMap<string, string>): [string, string][] {
  const all = members.map((each) => ({
    ...each,
    has: [...owners.keys()].filter((log) => owners.get(log) === each.id),
  }));
  const takerOf = (log: string) =>
    all.filter((each) => each.logs.has(log)).sort((one, other) => one.has.length - other.has.length)[0]!;
  for (let giving = all; giving.length > 0;) {
    const given = giving.filter(({ has }) => {
      const at = has.findLastIndex((log) => has.length - takerOf(log).has.length >= 2);
      if (at >= 0) takerOf(has[at]!).has.push(...has.splice(at, 1));
      return at >= 0;
    });
    giving = given.length === 0 && giving !== all ? all : given;
  }
  return all.flatMap(({ id, has }) => has.map((log): [string, string] => [log, id]));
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

  it('moves the same logs as a search through all of them for each move', () => {
    const random = new SeededRandom('moves');
    const many = Array.from({ length: 40 }, (_, at) => `log${at}`);
    for (let run = 0; run < 300; run += 1) {
      const members = Array.from({ length: 2 + random.below(5) }, (_, at) => ({
        id: `m${at}`,
        logs: new Set(many.filter(() => random.chance(0.4))),
      }));
      const owners = new Map(
        many.flatMap((log) => members.filter((each) => each.logs.has(log)).map(({ id }) => [log, id] as const)),
      );
      const ownerOf = (log: string) => owners.get(log);
      const assigned = assign({ logs: owners.keys(), candidates: members, ownerOf, canMove: true });
      expect([...assigned]).toEqual(balancedSlowly(members, owners));
    }
  });

  it.each([
    { name: 'only their owner reads', reads: ['ab', 'a'], has: ['ab'] },
    { name: 'two owners share', reads: ['ab', 'ab', 'a'], has: ['ab', 'ab'] },
    { name: 'an owner gets from another', reads: ['b', 'ab', 'a'], has: ['bbb', 'aa'] },
  ])('does not try for each move the logs that $name', ({ reads, has }) => {
    const owners = new Map(
      has.flatMap((kinds, member) =>
        Array.from({ length: 500 * kinds.length }, (_, at): [string, string] => [
          `${kinds[Math.floor(at / 500)]}${member}/${at}`,
          `m${member}`,
        ]),
      ),
    );
    let questions = 0;
    const members = reads.map((kinds, at) => {
      const isRead = (log: string): boolean => {
        questions += 1;
        return kinds.includes(log[0]!);
      };
      return { id: `m${at}`, logs: { has: isRead } };
    });
    const ownerOf = (log: string) => owners.get(log);
    const counts = sizes(assign({ logs: owners.keys(), candidates: members, ownerOf, canMove: true }));
    expect(counts.at(-1)! - counts[0]!).toBeLessThan(2);
    expect(questions).toBeLessThan(5 * owners.size);
  });

  it('moves nothing while some owners are unknown', () => {
    const members = candidates(2);
    const assigned = assign({ logs, candidates: members, ownerOf: () => 'm0', canMove: false });
    expect(sizes(assigned)).toEqual([12]);
  });
});

it('leaves the logs beyond the limit of a member to the next one that joins', () => {
  const many = Array.from({ length: memberLogsMax + 2 }, (_, at) => `log${at}`);
  const first = assign({
    logs: many,
    candidates: candidates(1, many),
    ownerOf: () => undefined,
    canMove: true,
    logsMax: memberLogsMax,
  });
  expect(sizes(first)).toEqual([memberLogsMax]);
  const ownerOf = (log: string) => first.get(log);
  const second = assign({
    logs: many,
    candidates: candidates(2, many),
    ownerOf,
    canMove: false,
    logsMax: memberLogsMax,
  });
  expect(sizes(second)).toEqual([2, memberLogsMax]);
});

it('gives a Kafka client all its partitions, also beyond that limit', () => {
  const member = { id: 'm', profile: { topics: ['t'] } as never };
  const topics = new Map([['t', { id: 'id', partitions: memberLogsMax + 1 }]]);
  expect(planOf([member], topics, () => undefined).targets.get(member)).toHaveLength(memberLogsMax + 1);
});

it('assigns the logs for which balancing has made room', () => {
  const shared = ['b1', 'b2', 'b3', 'b4'];
  const all = [...shared, 'a1', 'a2', 'a3'];
  const members = [
    { id: 'both', logs: new Set(all) },
    { id: 'one', logs: new Set(shared) },
  ];
  expect(assign({ logs: all, candidates: members, ownerOf: () => undefined, canMove: true, logsMax: 4 }).size).toBe(7);
});
