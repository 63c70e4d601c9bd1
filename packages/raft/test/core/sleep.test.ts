import { describe, expect, test } from 'vitest';
import { Lab, member } from '../../sim/scenarios/lab.js';

/** A follower of n2 that hears these nodes, with one entry, which is committed. */
function follower(...heard: readonly string[]): Lab {
  const lab = new Lab({ log: [1] });
  lab.step({ kind: 'tick', heard: new Set(heard) });
  lab.append(2, { prevIndex: 1, prevTerm: 1, commit: 1 });
  return lab;
}

/** Its answer to a heartbeat. */
function permitOf(lab: Lab, round: number): number | undefined {
  lab.receive('heartbeat', 2, { round, commit: 1 });
  return lab.take('heartbeat-ack').at(-1)!.permit;
}

describe('a follower', () => {
  test('sleeps when its leader repeats the number of its last answer', () => {
    const lab = follower('n2', 'n3');
    lab.receive('sleep', 2, { permit: permitOf(lab, 1)!, index: 1 });
    expect(lab.status.isAsleep).toBe(true);
  });

  test('ignores a late message, and says that it is awake', () => {
    const lab = follower('n2', 'n3');
    const late = permitOf(lab, 1)!;
    permitOf(lab, 2);
    lab.receive('sleep', 2, { permit: late, index: 1 });
    expect(lab.status.isAsleep).toBe(false);
    expect(lab.take('heartbeat-ack')).toMatchObject([{ to: member(2), round: 0 }]);
  });

  test('does not sleep once it has lost its leader', () => {
    const lab = follower('n2', 'n3');
    const permit = permitOf(lab, 1)!;
    lab.step({ kind: 'peer-lost', member: member(2) });
    lab.receive('sleep', 2, { permit, index: 1 });
    expect(lab.status.isAsleep).toBe(false);
  });

  test('ignores a message that its leader has sent before a restart', () => {
    const lab = follower('n2', 'n3');
    const permit = permitOf(lab, 1)!;
    lab.core.stayAwake();
    lab.receive('sleep', 2, { permit, index: 1 });
    expect(lab.status.isAsleep).toBe(false);
  });

  test('does not sleep if its log differs from that of the leader', () => {
    const lab = follower('n2', 'n3');
    lab.receive('sleep', 2, { permit: permitOf(lab, 1)!, index: 2 });
    expect(lab.status.isAsleep).toBe(false);
  });

  test('offers no sleep if the node of its leader is not heard, or if groups must not sleep', () => {
    expect(permitOf(follower('n3'), 1)).toBeUndefined();
    const lab = follower('n2');
    lab.step({ kind: 'tick' });
    expect(permitOf(lab, 1)).toBeUndefined();
  });

  test('calls all members if it hears no leader and cannot campaign', () => {
    const lab = new Lab({ id: 4, log: [1], learners: [member(4)] });
    for (; lab.nowMs < 300; lab.nowMs += 5) lab.step({ kind: 'tick', heard: new Set(['n2']) });
    const called = lab.take('heartbeat-ack');
    expect(new Set(called.map(({ to }) => to))).toEqual(new Set([member(1), member(2), member(3)]));
    expect(called[0]).toMatchObject({ term: 0, round: 0 });
  });

  test('does not help to replace its leader while it sleeps, and wakes it', () => {
    const lab = follower('n2', 'n3');
    lab.receive('sleep', 2, { permit: permitOf(lab, 1)!, index: 1 });
    lab.nowMs += 10_000;
    lab.receive('request-pre-vote', 3, { term: 2, lastIndex: 1, lastTerm: 1 });
    expect(lab.take('pre-vote-refused')).toHaveLength(1);
    expect(lab.take('heartbeat-ack')).toMatchObject([{ to: member(2), round: 0 }]);
  });

  test('helps its former leader, which asks for votes itself', () => {
    const lab = follower('n2', 'n3');
    lab.receive('sleep', 2, { permit: permitOf(lab, 1)!, index: 1 });
    lab.nowMs += 10_000;
    lab.receive('request-pre-vote', 2, { term: 2, lastIndex: 1, lastTerm: 1 });
    expect(lab.take('pre-vote-granted')).toHaveLength(1);
  });
});

test('a leader does not sleep before it knows that a member which was slow has caught up', () => {
  const lab = new Lab({ voters: 1, learners: [member(2)] });
  const tick = (): void => {
    lab.nowMs += 5;
    lab.step({ kind: 'tick', heard: new Set(['n2']) });
  };
  const answer = (): void => {
    for (const { round } of lab.take('heartbeat').slice(-1)) lab.receive('heartbeat-ack', 2, { round, permit: round });
  };
  while (lab.role !== 'leader') tick();
  lab.receive('append-accepted', 2, { match: lab.status.lastIndex });
  // The learner's process stalls for longer than the group needs to become idle.
  while (lab.nowMs < 500) tick();
  for (; lab.nowMs < 1000 && !lab.status.isAsleep; tick()) answer();
  expect(lab.status.isAsleep).toBe(true);
  expect(lab.status.members).toContainEqual(expect.objectContaining({ member: member(2), isCaughtUp: true }));
});
