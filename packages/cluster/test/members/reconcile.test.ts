import { type Configuration, type MemberId, memberId, nodeOf } from '@commitlog/raft';
import { describe, expect, it } from 'vitest';
import { type Change, type ClusterView, reconcile } from '../../src/members/reconcile.js';

const settings = { stableMs: 1000, graceMs: 60_000 };
const nowMs = 1_000_000;
const ids = (names: string): MemberId[] => names.split('').map((name) => memberId(name, '1'));

/**
 * A cluster whose voters, learners and other nodes have one letter each. All are alive, and all
 * learners have the log.
 */
function cluster(voters: string, learners = '', strangers = '', more: Partial<ClusterView> = {}): ClusterView {
  const members = ids(voters + learners + strangers);
  return {
    nowMs,
    self: ids(voters)[0]!,
    configuration: { voters: ids(voters), outgoing: [], learners: ids(learners) },
    targetVoters: 3,
    nodes: new Map(members.map((member) => [nodeOf(member), { member, failedSinceMs: undefined }])),
    removed: new Set(),
    zones: new Map(),
    caughtUpSinceMs: new Map(ids(learners).map((member) => [member, nowMs - settings.stableMs])),
    ...more,
  };
}

function withFailed(view: ClusterView, node: string, sinceMs = nowMs - settings.graceMs): ClusterView {
  const nodes = new Map(view.nodes).set(node, { member: memberId(node, '1'), failedSinceMs: sinceMs });
  return { ...view, nodes };
}

function withNewDisk(view: ClusterView, node: string, caughtUpSinceMs?: number): ClusterView {
  const member = memberId(node, '2');
  const nodes = new Map(view.nodes).set(node, { member, failedSinceMs: undefined });
  if (caughtUpSinceMs === undefined) return { ...view, nodes };
  const { voters, learners } = view.configuration;
  const configuration = { voters, outgoing: [], learners: [...learners, member] };
  return { ...view, nodes, configuration, caughtUpSinceMs: new Map([[member, caughtUpSinceMs]]) };
}

/** The voters and learners after the change, as letters and disks. */
function shown(change: Change | undefined): string | undefined {
  return change && `${change.wanted.voters.join(' ')} | ${change.wanted.learners.join(' ')}`;
}

const after = (view: ClusterView): string | undefined => shown(reconcile(view, settings));

describe('reconcile', () => {
  it('changes nothing if the members are correct', () => {
    expect(after(cluster('abc'))).toBeUndefined();
    expect(after(cluster('abc', 'de'))).toBeUndefined();
    expect(after(cluster('a'))).toBeUndefined();
  });

  it('changes nothing while another change is in progress', () => {
    const view = cluster('abc', '', 'd');
    const configuration: Configuration = { ...view.configuration, outgoing: ids('ab') };
    expect(after({ ...view, configuration })).toBeUndefined();
  });

  it('adds new nodes as learners, but no removed or failed ones', () => {
    expect(after(cluster('a', '', 'bc'))).toBe('a@1 | b@1 c@1');
    expect(after(cluster('a', '', 'bc', { removed: new Set(['b']) }))).toBe('a@1 | c@1');
    expect(after(withFailed(cluster('a', '', 'b'), 'b', nowMs))).toBeUndefined();
  });

  it('one learner waits, and two turn one voter into three in one step', () => {
    expect(after(cluster('a', 'b'))).toBeUndefined();
    expect(after(cluster('a', 'bc'))).toBe('a@1 b@1 c@1 | ');
    expect(after(cluster('a', 'bcde', '', { targetVoters: 5 }))).toBe('a@1 b@1 c@1 | d@1 e@1');
    expect(after(cluster('abc', 'de', '', { targetVoters: 5 }))).toBe('a@1 b@1 c@1 d@1 e@1 | ');
    expect(after(cluster('abc', 'd', '', { targetVoters: 5 }))).toBeUndefined();
  });

  it('one learner completes two voters to three', () => {
    expect(after(cluster('ab', 'c'))).toBe('a@1 b@1 c@1 | ');
  });

  it('a learner gets no vote before it has kept up for some time', () => {
    const caughtUpSinceMs = new Map([
      [memberId('b', '1'), nowMs],
      [memberId('c', '1'), nowMs - 5000],
    ]);
    expect(after(cluster('a', 'bc', '', { caughtUpSinceMs }))).toBeUndefined();
    expect(after(cluster('a', 'bc', '', { caughtUpSinceMs: new Map() }))).toBeUndefined();
  });

  it('adds voters from other zones first, but prefers a shared zone to fewer voters', () => {
    const zones = new Map(Object.entries({ a: '1', b: '1', c: '2', d: '2', e: '3' }));
    expect(after(cluster('a', 'bcde', '', { zones }))).toBe('a@1 c@1 e@1 | b@1 d@1');
    expect(after(cluster('a', 'bc', '', { zones }))).toBe('a@1 c@1 b@1 | ');
  });

  it('puts the voters into different zones, if there are learners for it', () => {
    const zones = new Map(Object.entries({ a: '1', b: '1', c: '1', d: '2', e: '3' }));
    expect(after(cluster('abc', 'd', '', { zones }))).toBe('a@1 d@1 c@1 | b@1');
    expect(after(cluster('adc', 'be', '', { zones }))).toBe('a@1 d@1 e@1 | b@1 c@1');
    expect(after(cluster('ade', 'bc', '', { zones }))).toBeUndefined();
    expect(after(cluster('adc', 'b', '', { zones }))).toBeUndefined();
  });

  it('moves a single vote to the node that alone votes for `default`', () => {
    const more = { targetVoters: 1, onlyVoter: 'a' };
    expect(after(cluster('b', 'ac', '', more))).toBe('a@1 | c@1 b@1');
    expect(after(cluster('a', 'bc', '', more))).toBeUndefined();
  });

  it('replaces a failed voter by a learner after the grace period', () => {
    expect(after(withFailed(cluster('abc', 'd'), 'c'))).toBe('a@1 b@1 d@1 | c@1');
    expect(after(withFailed(cluster('abc', 'd'), 'c', nowMs - settings.graceMs + 1))).toBeUndefined();
  });

  it('keeps the disk of a replaced voter as a learner if its node is unknown', () => {
    const view = cluster('abc', 'd', '', { zones: new Map(Object.entries({ a: '1', b: '1', c: '2', d: '3' })) });
    const nodes = new Map([...view.nodes].filter(([node]) => node !== 'b'));
    expect(after({ ...view, nodes })).toBe('a@1 d@1 c@1 | b@1');
  });

  it('keeps a failed voter if no learner can replace it', () => {
    expect(after(withFailed(cluster('abc'), 'c', 0))).toBeUndefined();
    expect(after(withFailed(withFailed(cluster('abc', 'd'), 'c', 0), 'd', 0))).toBeUndefined();
  });

  it('replaces two failed voters one after the other', () => {
    expect(after(withFailed(withFailed(cluster('abcde', 'fg', '', { targetVoters: 5 }), 'd'), 'e'))).toBe(
      'a@1 b@1 c@1 f@1 e@1 | g@1 d@1',
    );
  });

  it('keeps the leader even if gossip reports it as failed', () => {
    expect(after(withFailed(cluster('abc', 'd'), 'a'))).toBeUndefined();
  });

  it("a voter's new disk learns first, then replaces the old one", () => {
    expect(after(withNewDisk(cluster('abc'), 'c'))).toBe('a@1 b@1 c@1 | c@2');
    expect(after(withNewDisk(cluster('abc'), 'c', nowMs))).toBeUndefined();
    expect(after(withNewDisk(cluster('abc'), 'c', nowMs - 1000))).toBe('a@1 b@1 c@2 | ');
  });

  it("a learner's new disk replaces the old one", () => {
    expect(after(withNewDisk(cluster('abc', 'd'), 'd'))).toBe('a@1 b@1 c@1 | d@2');
  });

  it('demotes two voters at a time if fewer are wanted: failed ones first, never the leader', () => {
    expect(after(cluster('abcde'))).toBe('a@1 b@1 c@1 | e@1 d@1');
    expect(after(withFailed(cluster('abcde'), 'b'))).toBe('a@1 c@1 d@1 | b@1 e@1');
    expect(after(cluster('abc', '', '', { targetVoters: 1 }))).toBe('a@1 | c@1 b@1');
  });

  it('removes nodes, and learners with the log replace them', () => {
    const removed = (...names: string[]) => ({ removed: new Set(names) });
    expect(after(cluster('abc', 'de', '', removed('b')))).toBe('a@1 c@1 d@1 | e@1');
    expect(after(cluster('abc', 'd', '', removed('d')))).toBe('a@1 b@1 c@1 | ');
    expect(after(cluster('abc', '', '', removed('a')))).toBe('b@1 c@1 | ');
    expect(after(cluster('abc', '', '', removed('b', 'c')))).toBe('a@1 | ');
  });

  it('delays a removal while the remaining voters would have no quorum', () => {
    const removed = new Set(['c']);
    expect(after(withFailed(cluster('abc', '', '', { removed }), 'b'))).toBeUndefined();
    expect(after(withFailed(cluster('abc', 'd', '', { removed, caughtUpSinceMs: new Map() }), 'b'))).toBeUndefined();
    expect(after(withFailed(cluster('abc', 'd', '', { removed }), 'b'))).toBe('a@1 b@1 d@1 | ');
    expect(after(withNewDisk(cluster('abc', '', '', { removed }), 'b'))).toBe('a@1 b@1 c@1 | b@2');
    expect(after(withFailed(cluster('abc', '', '', { removed: new Set(['b', 'c']) }), 'b'))).toBe('a@1 | ');
  });

  it('the next learner with the log completes two voters to three', () => {
    expect(after(cluster('ab', 'c'))).toBe('a@1 b@1 c@1 | ');
  });

  it('keeps the last voter, even if it was removed', () => {
    expect(after(cluster('a', '', '', { removed: new Set(['a']) }))).toBeUndefined();
  });

  it('any cluster reaches a stable state with as many voters as possible, including the leader', () => {
    for (let seed = 0; seed < 2000; seed += 1) {
      let view = drawn(seed);
      const before = view.configuration.voters.length;
      for (let step = 0; step < 20; step += 1) {
        const change = reconcile(view, settings);
        if (change === undefined) break;
        const { wanted } = change;
        expect(wanted.voters).toContain(view.self);
        expect(new Set(wanted.voters.map(nodeOf)).size).toBe(wanted.voters.length);
        expect(new Set([...wanted.voters, ...wanted.learners]).size).toBe(
          wanted.voters.length + wanted.learners.length,
        );
        view = settled(view, change);
        expect(step).toBeLessThan(19);
      }
      const { length } = view.configuration.voters;
      expect(length).toBeGreaterThanOrEqual(Math.min(before, view.targetVoters));
    }
  });
});

/** The change was made and time has passed, so all living learners have caught up. */
function settled(view: ClusterView, { wanted }: Change): ClusterView {
  const later = view.nowMs + 10_000;
  const caughtUpSinceMs = new Map(wanted.learners.map((learner) => [learner, view.nowMs]));
  return { ...view, nowMs: later, configuration: { ...wanted, outgoing: [] }, caughtUpSinceMs };
}

function drawn(seed: number): ClusterView {
  const bits = (from: number, count: number): number => (Math.imul(seed + 1, 0x9e3779b1) >>> from) % 2 ** count;
  const voters = 'abcde'.slice(0, 1 + (bits(0, 3) % 5));
  const learners = 'fghi'.slice(0, bits(3, 2));
  const strangers = 'jkl'.slice(0, bits(5, 2));
  let view = cluster(voters, learners, strangers, { targetVoters: [1, 3, 5, 3][bits(7, 2)]! });
  for (const [at, node] of [...view.nodes.keys()].entries()) {
    if (node !== 'a' && bits(9 + at, 1) === 1 && bits(12 + at, 1) === 1) view = withFailed(view, node, 0);
    else if (node !== 'a' && bits(20, 3) === at) view = withNewDisk(view, node);
  }
  return view;
}
