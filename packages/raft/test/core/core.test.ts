import { expect, test } from 'vitest';
import { entry, Lab, member } from '../../sim/scenarios/lab.js';
import { encodeConfiguration } from '../../src/core/configuration.js';
import type { Entry } from '../../src/index.js';

const settings = { isPreVoteOn: false };

test('refuses a proposal beyond the limit, and accepts it again when there is room', () => {
  const lab = new Lab({ settings: { ...settings, uncommittedBytesMax: 200 } }).becomeLeader([2]);
  const refusals = (): number => lab.effects.filter((effect) => effect.kind === 'refused').length;
  lab.step({ kind: 'propose', data: [new Uint8Array(1000)] });
  expect(refusals()).toBe(0);
  lab.propose();
  expect(lab.effects.at(-1)).toMatchObject({ kind: 'refused', reason: 'overloaded' });
  lab.receive('append-accepted', 2, { match: 2 });
  const before = refusals();
  lab.propose();
  expect(refusals()).toBe(before);
});

test('refuses a change of members that names another configuration', () => {
  const lab = new Lab({ settings }).becomeLeader([2]);
  const change = (expects: number): unknown => {
    lab.step({ kind: 'propose-membership', expects, voters: [member(1), member(2)], learners: [] });
    return lab.effects.findLast((effect) => effect.kind === 'refused' || effect.kind === 'appended');
  };
  expect(change(0)).toMatchObject({ reason: 'not-ready' });
  lab.receive('append-accepted', 2, { match: 1 });
  expect(change(7)).toMatchObject({ reason: 'unexpected-configuration', configurationIndex: 0 });
  expect(change(0)).toMatchObject({ kind: 'appended', first: 2 });
  expect(change(2)).toMatchObject({ reason: 'change-in-progress' });
});

test('a completed write does not count for the write that replaced it', () => {
  const lab = new Lab({ term: 1 });
  lab.isSyncing = false;
  lab.append(2, { term: 1, entries: [entry(1, 1), entry(2, 1)] });
  const first = lab.effects.findLast((effect) => effect.kind === 'persist')!;
  lab.append(3, { term: 2, entries: [entry(1, 2)] });
  if (first.kind === 'persist') lab.step({ kind: 'persisted', write: first.write });
  expect(lab.core.durableIndex).toBe(0);
  lab.sync();
  expect(lab.core.durableIndex).toBe(1);
});

test('after a long pause a follower listens for a leader before it campaigns', () => {
  const lab = new Lab({ settings });
  lab.append(2, { term: 1 });
  lab.nowMs += 10_000;
  lab.step({ kind: 'tick' });
  expect(lab.role).toBe('follower');
  lab.pass(250);
  expect(lab.role).toBe('candidate');
});

test('a member that has just started gives a candidate time to win, also without its vote', () => {
  const lab = new Lab({ log: [1, 1] });
  lab.pass(5);
  lab.receive('request-vote', 2, { term: 2, lastIndex: 1, lastTerm: 1, isTransfer: false });
  expect(lab.take('vote-refused')).toHaveLength(1);
  lab.pass(95);
  expect(lab.take('request-pre-vote')).toEqual([]);
  // Further candidates that cannot win do not delay its own campaign.
  lab.receive('request-vote', 2, { term: 3, lastIndex: 1, lastTerm: 1, isTransfer: false });
  lab.sync();
  lab.pass(60);
  expect(lab.role).toBe('pre-candidate');
});

test('a candidate also gets that time just after the urgent elections of a member have ended', () => {
  const lab = new Lab({ log: [1, 1] });
  lab.receive('heartbeat', 3, { term: 1, round: 1, commit: 0 });
  while (lab.role === 'follower') lab.pass(1);
  lab.pass(98);
  // It waits with a short timeout, of which 2 ms are within the urgent period.
  for (const voter of [2, 3]) lab.receive('pre-vote-refused', voter, { term: 1, askedTerm: 2 });
  expect(lab.role).toBe('follower');
  lab.pass(5);
  lab.receive('request-vote', 2, { term: 2, lastIndex: 1, lastTerm: 1, isTransfer: false });
  lab.pass(95);
  expect(lab.role).toBe('follower');
});

test('a learner has no leader after an election timeout without one, and follows the next', () => {
  const lab = new Lab({ id: 4, learners: [member(4)] });
  lab.receive('heartbeat', 2, { term: 1, round: 1, commit: 0 });
  expect(lab.core.leader).toBe(member(2));
  lab.pass(250);
  expect([lab.role, lab.core.leader]).toEqual(['follower', null]);
  lab.receive('heartbeat', 2, { round: 2, commit: 0 });
  expect(lab.core.leader).toBe(member(2));
});

test('never copies the data of entries', () => {
  const lab = new Lab({ settings }).becomeLeader([2]);
  const data = new Uint8Array(8);
  lab.clear();
  lab.receive('append-accepted', 2, { match: 1 });
  lab.step({ kind: 'propose', data: [data] });
  const append = lab.take('append').find((message) => message.to === member(2) && message.entries.length > 0);
  expect(append?.entries[0]?.data).toBe(data);
});

test('a leader sends heartbeats only where appends and their answers do not take their place', () => {
  const lab = new Lab({ settings }).becomeLeader([2]);
  /** The number of heartbeats while the leader appends every 5 ms. */
  const heartbeats = (answering: readonly number[]): number => {
    lab.clear();
    for (let round = 0; round < 10; round++) {
      lab.propose();
      for (const each of answering) lab.receive('append-accepted', each, { match: lab.status.lastIndex });
      lab.pass(5);
    }
    return lab.take('heartbeat').length;
  };
  heartbeats([2, 3]);
  expect(heartbeats([2, 3])).toBe(0);
  expect(heartbeats([2]), 'a member is silent').toBeGreaterThan(0);
  heartbeats([2, 3]);
  lab.step({ kind: 'read-index', token: 1 });
  expect(heartbeats([2, 3]), 'the heartbeats of a read were lost').toBeGreaterThan(0);
});

test('refuses a clock that goes back', () => {
  const lab = new Lab();
  lab.pass(50);
  lab.nowMs = 0;
  expect(() => lab.step({ kind: 'tick' })).toThrow('the clock went back');
});

test('the only voter campaigns at once, but not while its disk is blocked', () => {
  const lab = new Lab({ settings, voters: 1 });
  lab.step({ kind: 'tick' });
  expect({ role: lab.role, atMs: lab.nowMs }).toEqual({ role: 'leader', atMs: 0 });

  const refused = new Lab({ settings, voters: 1 });
  refused.isSyncing = false;
  refused.step({ kind: 'tick' });
  expect(refused.role).toBe('candidate');
  refused.pass(50);
  expect(refused.core.term, 'waits for its durable vote, without a new term per tick').toBe(1);
});

test('the only voter keeps leading while its disk stalls, because no other node can replace it', () => {
  const lab = new Lab({ settings, voters: 1 });
  lab.step({ kind: 'tick' });
  lab.isSyncing = false;
  lab.propose();
  lab.pass(10_000);
  expect(lab.role).toBe('leader');
  lab.sync();
  expect(lab.status.commitIndex).toBe(lab.status.lastIndex);
});

test('the only voter of a founding configuration campaigns at once', () => {
  const configuration = { voters: [member(1)], outgoing: [], learners: [] };
  const stored = { snapshot: null, configurations: [{ index: 1, configuration }] };
  const lab = new Lab({ settings, log: [1], stored });
  lab.step({ kind: 'tick' });
  expect(lab.role).toBe('leader');
});

test('the only voter begins no further term until its disk takes a vote', () => {
  const lab = new Lab({ settings, voters: 1 });
  lab.isSyncing = false;
  for (let tick = 0; tick < 200; tick++) {
    lab.nowMs += 5;
    for (const effect of lab.step({ kind: 'tick' })) {
      if (effect.kind === 'persist') lab.step({ kind: 'write-failed', from: effect.write, isFatal: false });
    }
  }
  expect(lab.core.term).toBe(1);
  lab.isSyncing = true;
  lab.sync();
  lab.pass(1000);
  expect(lab.role).toBe('leader');
});

test('a new only voter gives its leader time to commit the change', () => {
  const lab = new Lab({ id: 2, voters: 2 });
  const [one, two] = [member(1), member(2)];
  const configured = (index: number, outgoing: readonly (typeof one)[]): Entry => {
    const data = encodeConfiguration({ voters: [two], outgoing, learners: [] });
    return { index, term: 1, type: 'configuration', data };
  };
  lab.append(1, { term: 1, entries: [configured(1, [one, two])] });
  lab.append(1, { term: 1, prevIndex: 1, prevTerm: 1, entries: [configured(2, [])], commit: 1 });
  lab.pass(50);
  expect(lab.status).toMatchObject({ role: 'follower', leader: one, term: 1 });
  lab.pass(200);
  expect(lab.role, 'no leader was heard any more').toBe('leader');
});

test('a leader keeps applied entries in memory only while a member lacks them, up to a limit', () => {
  const lab = new Lab({ settings: { isPreVoteOn: false } }).becomeLeader([2]);
  for (const text of ['one', 'two', 'three']) lab.propose(text);
  const last = lab.status.lastIndex;
  lab.receive('append-accepted', 2, { match: last });
  lab.core.applied(last);
  lab.step({ kind: 'tick' });
  expect(lab.core.cached(1, last), 'the third member has nothing yet').toHaveLength(last);
  lab.receive('append-accepted', 3, { match: last - 1 });
  expect(lab.core.cached(last, last)).toHaveLength(1);
  expect(lab.core.cached(last - 1, last)).toHaveLength(0);
  lab.receive('append-accepted', 3, { match: last });
  expect(lab.core.held.cachedBytes).toBe(0);
});

test('a leader keeps no entries in memory for a member that is down', () => {
  const lab = new Lab({ settings: { isPreVoteOn: false } }).becomeLeader([2]);
  lab.propose('one');
  const last = lab.status.lastIndex;
  const passWithOneFollower = (): void => {
    lab.receive('append-accepted', 2, { match: last });
    lab.core.applied(last);
    lab.pass(60);
  };
  passWithOneFollower();
  expect(lab.core.held.cachedBytes).toBeGreaterThan(0);
  passWithOneFollower();
  expect(lab.role).toBe('leader');
  expect(lab.core.held.cachedBytes).toBe(0);
});

test('a follower keeps only entries in memory that it has not applied', () => {
  const lab = new Lab();
  lab.append(2, { term: 1, entries: [entry(1, 1), entry(2, 1), entry(3, 1)], commit: 3 });
  expect(lab.core.cached(1, 3)).toHaveLength(3);
  lab.core.applied(2);
  lab.step({ kind: 'tick' });
  expect(lab.core.cached(2, 3)).toHaveLength(0);
  expect(lab.core.cached(3, 3)).toHaveLength(1);
});
