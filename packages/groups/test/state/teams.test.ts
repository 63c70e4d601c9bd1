import { allSlots, slotsIn } from '@commitlog/api';
import { expect, test } from 'vitest';
import { formTeams, type Team } from '../../src/state/teams.js';

function teamsOf(names: readonly string[], idleCount: number, before = new Map<string, Team>(), canMove = true) {
  const logs = new Set(names);
  return formTeams({
    firstMembers: new Map(names.map((log) => [log, `first of ${log}`])),
    idle: Array.from({ length: idleCount }, (_, at) => ({ id: `m${at}`, logs })),
    slotsOf: (log, member) => before.get(log)?.get(member) ?? 0,
    availableIn: () => allSlots,
    canMove,
  });
}

const sizesOf = (team: Team): number[] => [...team.values()].map((slots) => slotsIn(slots).length);

test('a new member only takes slots away, until a log has 16 members', () => {
  let before = teamsOf(['a'], 0);
  for (let idle = 1; idle < 20; idle += 1) {
    const after = teamsOf(['a'], idle, before);
    const team = after.get('a')!;
    expect([team.size, [...team.values()].reduce((sum, slots) => sum + slots)]).toEqual([
      Math.min(16, idle + 1),
      allSlots,
    ]);
    expect(Math.max(...sizesOf(team)) - Math.min(...sizesOf(team))).toBeLessThan(2);
    for (const [member, slots] of before.get('a')!) expect(team.get(member)! & ~slots).toBe(0);
    expect(teamsOf(['a'], idle, after)).toEqual(after);
    before = after;
  }
});

test('members move to a new log until the teams are even', () => {
  expect([...teamsOf(['a', 'b'], 5, teamsOf(['a'], 5)).values()].map(sizesOf)).toEqual([
    [4, 4, 4, 4],
    [6, 5, 5],
  ]);
});

test('no slot moves while a member is silent', () => {
  const before = new Map([
    [
      'a',
      new Map([
        ['first of a', allSlots - 1],
        ['m0', 1],
      ]),
    ],
  ]);
  expect(teamsOf(['a'], 3, before, false)).toEqual(before);
});
