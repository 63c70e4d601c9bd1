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
    this.lab = new Lab({ ...init, settings: { isPreVoteOn: false, lagBytesMax, ...init.settings } }).becomeLeader([2]);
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

  /** The members that the leader reports as throttling. */
  get throttling(): string[] {
    return this.lab.core.syncAt(this.lab.nowMs).flatMap(({ member, isThrottling }) => (isThrottling ? member : []));
  }

  /**
   * Proposes an entry in each millisecond, while the slow member stores one every `storeMs`.
   *
   * @returns for each millisecond, whether the leader reports a member as throttling
   */
  load(ms: number, storeMs: number): boolean[] {
    return Array.from({ length: ms }, (_, at) => {
      this.propose(1);
      if ((at + 1) % storeMs === 0) this.store();
      return this.throttling.length > 0;
    });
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

/** The lab's election timeout. */
const timeoutMs = 100;

test('reports a voter from two timeouts of waiting until ten without any', () => {
  const group = new Group(3);
  const reports = group.load(3000, 10);
  const firstMs = reports.indexOf(true);
  expect(firstMs).toBeGreaterThan(2 * timeoutMs);
  expect(firstMs).toBeLessThan(3 * timeoutMs);
  expect(reports.slice(firstMs)).not.toContain(false);
  expect(group.throttling).toEqual([member(3)]);

  // It now keeps up, although its lag stays near the limit.
  group.store();
  group.store();
  const later = group.load(3000, 1);
  expect(later.lastIndexOf(true)).toBeLessThan(10 * timeoutMs);
  expect(later.indexOf(false)).toBe(later.lastIndexOf(true) + 1);
});

test('reports a voter steadily whose answers take longer than a timeout', () => {
  const reports = new Group(3).load(3000, 1.2 * timeoutMs);
  expect(reports).toContain(true);
  expect(reports.slice(reports.indexOf(true))).not.toContain(false);
});

test('does not report short waits that are far apart', () => {
  const group = new Group(3);
  for (let burst = 0; burst < 10; burst += 1) {
    expect(group.load(timeoutMs, 10)).not.toContain(true);
    while (group.lag > 0) group.store();
    expect(group.load(10 * timeoutMs, 1)).not.toContain(true);
  }
});

test('does not report a voter that was silent, when it returns', () => {
  const group = new Group(3);
  group.propose(5 * timeoutMs);
  expect(group.load(timeoutMs, 1)).not.toContain(true);
});

test('ends the report by the time of the question, as in a sleeping group', () => {
  const group = new Group(3);
  group.load(5 * timeoutMs, 10);
  const { core, nowMs } = group.lab;
  const isReported = (atMs: number): boolean => core.syncAt(atMs).some(({ isThrottling }) => isThrottling);
  expect([isReported(nowMs), isReported(nowMs + 10 * timeoutMs)]).toEqual([true, false]);
});

test('without a limit, a slow voter falls behind and catches up from the disk', () => {
  const [inflightCountMax, appendEntriesMax] = [2, 4];
  const settings = { lagBytesMax: Number.MAX_SAFE_INTEGER, cacheBytesMax: 6 * entryBytes };
  const group = new Group(3, { settings: { inflightCountMax, appendEntriesMax, ...settings } });
  const { lab } = group;
  let [match, sent] = [1, 1];
  /** The slow member acknowledges what was sent to it. */
  const answer = (): void => {
    for (const { to, prevIndex, entries } of lab.take('append')) {
      if (to === member(3)) sent = Math.max(sent, prevIndex + entries.length);
    }
    expect(sent - match).toBeLessThanOrEqual(2 * inflightCountMax * appendEntriesMax);
    match = sent;
    lab.receive('append-accepted', 3, { match });
  };
  for (let round = 0; round < 20; round += 1) {
    expect(group.propose(50)).toBe(50);
    expect(lab.status.commitIndex).toBe(lab.status.lastIndex);
    lab.core.applied(lab.status.commitIndex);
    answer();
  }
  expect(lab.status.lastIndex - match).toBeGreaterThan(600);
  expect(group.throttling).toEqual([]);

  const before = lab.effects.length;
  for (let round = 0; round < 200; round += 1) answer();
  expect(match).toBe(lab.status.lastIndex);
  // The entries have left the leader's memory.
  expect(lab.effects.slice(before).filter(({ kind }) => kind === 'read').length).toBeGreaterThan(100);
});
