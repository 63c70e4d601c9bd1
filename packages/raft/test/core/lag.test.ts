import { expect, test } from 'vitest';
import { Lab, type LabInit, member } from '../../sim/scenarios/lab.js';

const lagBytesMax = 10_000;
const entryBytes = 1000;

/** A leader. Member 2 stores every entry at once, and the test decides about the slow one. */
class Group {
  readonly lab: Lab;
  readonly #slow: number;
  #match = 1;

  constructor(slow: number, init: LabInit = {}) {
    this.lab = new Lab({ ...init, settings: { isPreVoteOn: false, lagBytesMax } }).becomeLeader([2]);
    this.#slow = slow;
    for (const from of [2, slow]) this.lab.receive('append-accepted', from, { match: 1 });
  }

  /** Number of entries that the slow member lacks. */
  get lag(): number {
    return this.lab.status.lastIndex - this.#match;
  }

  /** Proposes entries, one per millisecond. @returns how many were accepted */
  propose(count: number): number {
    const before = this.lab.status.lastIndex;
    for (let at = 0; at < count; at += 1) {
      this.lab.step({ kind: 'propose', data: [new Uint8Array(entryBytes)] });
      this.lab.receive('append-accepted', 2, { match: this.lab.status.lastIndex });
      this.lab.pass(1);
    }
    return this.lab.status.lastIndex - before;
  }

  /** The slow member stores one more entry. */
  store(): void {
    this.#match += 1;
    this.lab.receive('append-accepted', this.#slow, { match: this.#match });
  }
}

test('accepts entries only as fast as a slow voter stores them', () => {
  const group = new Group(3);
  let accepted = 0;
  for (let round = 0; round < 50; round += 1) {
    accepted += group.propose(10);
    expect(group.lag).toBeLessThanOrEqual(lagBytesMax / entryBytes + 1);
    group.store();
  }
  expect(accepted).toBeGreaterThanOrEqual(50);
  group.propose(10);
  const effects = group.lab.step({ kind: 'propose', data: [new Uint8Array(1)] });
  expect(effects).toMatchObject([{ kind: 'refused', reason: 'overloaded' }]);
});

test('waits for a silent voter no longer than an election timeout', () => {
  const group = new Group(3);
  expect(group.propose(100)).toBeLessThan(20);
  expect(group.propose(100)).toBe(100);
});

test('accepts entries while a voter that was away catches up', () => {
  const group = new Group(3);
  group.propose(400);
  for (let round = 0; round < 20; round += 1) {
    group.store();
    group.store();
    expect(group.propose(1)).toBe(1);
  }
  expect(group.lag).toBeGreaterThan(200);
});

test('does not wait for a learner', () => {
  const group = new Group(4, { learners: [member(4)] });
  // The third voter is down.
  for (let round = 0; round < 20; round += 1) {
    expect(group.propose(10)).toBe(10);
    group.store();
  }
});

test('a follower that is as fast as the others catches up while their windows are full', () => {
  const [inflightCountMax, cached] = [2, 6];
  const settings = { isPreVoteOn: false, inflightCountMax, appendEntriesMax: 1, cacheBytesMax: cached * entryBytes };
  const lab = new Lab({ settings }).becomeLeader([2]);
  const matches = new Map([2, 3].map((from) => [from, 1]));
  for (const [from, match] of matches) lab.receive('append-accepted', from, { match });
  /** Clients fill one window. Then these members acknowledge what was sent to them. */
  const roundTrip = (answering: readonly number[]): void => {
    for (let at = 0; at < inflightCountMax; at += 1) lab.step({ kind: 'propose', data: [new Uint8Array(entryBytes)] });
    for (const { to, prevIndex, entries } of lab.take('append')) {
      matches.set(to === member(2) ? 2 : 3, prevIndex + entries.length);
    }
    for (const from of answering) lab.receive('append-accepted', from, { match: matches.get(from)! });
    lab.core.applied(lab.status.commitIndex);
  };
  const lag = (): number => lab.status.lastIndex - matches.get(3)!;
  for (let round = 0; round < 50; round += 1) roundTrip([2]);
  expect(lag()).toBeGreaterThan(90);
  for (let round = 0; round < 100; round += 1) roundTrip([2, 3]);
  expect(lag()).toBeLessThanOrEqual(cached);
});
