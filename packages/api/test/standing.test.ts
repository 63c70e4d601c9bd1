import { describe, expect, it } from 'vitest';
import { type StandingInit, standingOf, type VoterStanding } from '../src/standing.js';

/** One voter for each letter: up, down, suspected, left, unseen. */
function voters(letters: string): VoterStanding[] {
  const healths = { u: 'alive', d: 'failed', s: 'suspect', l: 'left', '?': 'unknown' } as const;
  return Array.from(letters).map((letter, at) => ({
    nodeId: `n${at + 1}`,
    health: healths[letter as keyof typeof healths],
  }));
}

/** The standing of voters that are as many as wanted. */
function standing(letters: string, init: Partial<StandingInit> = {}) {
  return standingOf({ voters: voters(letters), leaderId: 'n1', votersWanted: letters.length, ...init });
}

describe('the summary of the state of a cluster', () => {
  it.each([
    ['uuu', 1, true, 'All 3 voters are up: appends go on if one of them fails.'],
    ['uuuuu', 2, true, 'All 5 voters are up: appends go on if 2 of them fail.'],
    ['u', 0, true, 'The only voter is up: appends stop if it fails.'],
    ['uu', 0, true, 'Both voters are up: appends stop if one of them fails.'],
    ['uud', 0, false, '2 of 3 voters are up (n3 is down): appends stop if one more fails.'],
    ['uusuu', 1, false, '4 of 5 voters are up (n3 is suspected): appends go on if one more fails.'],
    [
      'ul?',
      -1,
      false,
      '1 of 3 voters is up (n2 is stopped, n3 is unseen): 1 more must come back before appends go on (2 of 3 must run); what is committed can be read.',
    ],
  ])('%s', (letters, mayBeLost, isWell, sentence) => {
    expect(standing(letters)).toMatchObject({ mayBeLost, isWell, sentence });
  });

  it('says whose data is lost, and when the cluster cannot continue', () => {
    const lost = (count: number) =>
      standing('uuu', { voters: voters('ddu').map((voter, at) => ({ ...voter, isDataLost: at < count })) });
    expect(lost(1).sentence).toMatch(
      /^1 of 3 voters is up \(n1 has lost its data, n2 is down\): 1 more must come back /,
    );
    expect(lost(2).sentence).toBe(
      '1 of 3 voters is up (n1 has lost its data, n2 has lost its data): the data of a majority is lost, so acknowledged records may be missing, and the cluster cannot continue. Create a new one with `commitlog restore SOURCE DIR --node-id ID`.',
    );
  });

  it('is not well on a node that has not joined', () => {
    const { isWell, sentence } = standing('', { leaderId: '' });
    expect({ isWell, sentence }).toEqual({
      isWell: false,
      sentence: 'This node has not joined the cluster yet: another node may know more.',
    });
  });

  it.each([
    ['u', [], 'The cluster needs 3 voters: start 2 more nodes with --join.'],
    ['u', ['n2'], 'The cluster needs 3 voters: start 1 more node with --join.'],
    ['u', ['n2', 'n3'], 'The cluster needs 3 voters: n2 and n3 will vote after copying the log.'],
  ])('is not well with too few voters, and says what is missing: %s %s', (letters, learners, missing) => {
    const { isWell, votersMissing, sentence } = standing(letters, { votersWanted: 3, learners });
    expect({ isWell, votersMissing }).toEqual({ isWell: false, votersMissing: 2 });
    expect(sentence).toBe(`The only voter is up: appends stop if it fails. ${missing}`);
  });

  it('is not well while a node cannot open a replica', () => {
    const { isWell, sentence } = standing('uuu', { failing: ['n2'] });
    expect(isWell).toBe(false);
    expect(sentence).toContain('some replicas on n2 keep failing');
  });

  it('is not well until a restarted node has caught up', () => {
    const { isWell, sentence } = standing('uuu', { catchingUp: ['n2'] });
    expect(isWell).toBe(false);
    expect(sentence).toMatch(/ Stop no other node yet: n2 must catch up\.$/);
  });

  it.each([
    [{ leaderId: '', voters: 3, votersUp: 3 }, 'has no leader: logs cannot be created or changed.'],
    [{ leaderId: 'n1', voters: 1, votersUp: 1 }, 'has 1 of 3 voters: the others are copying it.'],
    [{ leaderId: 'n1', voters: 3, votersUp: 2 }, 'has 2 of 3 voters: the others are copying it.'],
  ])('is not well until the catalog of logs is: %j', (store, problem) => {
    const { isWell, sentence } = standing('uuu', { store });
    expect(isWell).toBe(false);
    expect(sentence).toContain(`The catalog of logs ${problem}`);
    expect(standing('uuu', { store: { leaderId: 'n1', voters: 3, votersUp: 3 } }).isWell).toBe(true);
  });

  it.each([
    [{ logs: 340, stopped: 0, fragile: 2 }, '2 of 340 logs are one failure away from stopping.'],
    [{ logs: 1, stopped: 0, fragile: 1 }, '1 of 1 log is one failure away from stopping.'],
    [
      { logs: 9, stopped: 3, fragile: 0 },
      '3 of 9 logs cannot take appends: most of their replicas are down or not in sync. If their disks are lost, use `commitlog log recover NAME`.',
    ],
  ])('is not well while a log is at risk: %j', (logs, problem) => {
    const { isWell, sentence } = standing('uuu', { logs });
    expect(isWell).toBe(false);
    expect(sentence.endsWith(` ${problem}`)).toBe(true);
    expect(standing('uuu', { logs: { logs: 9, stopped: 0, fragile: 0 } }).isWell).toBe(true);
  });

  it('is not well while the cluster is being created', () => {
    expect(standing('u', { votersWanted: 0 })).toMatchObject({
      isWell: false,
      sentence: expect.stringMatching(/ The cluster is being created\.$/),
    });
  });

  it('is not well without a leader', () => {
    expect(standing('uuu', { leaderId: '' })).toMatchObject({
      isWell: false,
      sentence: 'All 3 voters are up: a leader is being elected, and appends wait for it.',
    });
  });

  it('announces no election on a node that may be cut off', () => {
    const alarms = [{ nodeId: 'n3', kind: 'no-link', message: 'It has no working connection.', isWarning: false }];
    expect(standing('uuu', { leaderId: '', alarms }).sentence).toMatch(
      /^All 3 voters are up: this node knows no leader, so appends through it wait\. .*ask another node\. Alarm of n3/,
    );
  });

  it('announces no election on a node that was removed', () => {
    expect(standing('uuu', { leaderId: '', removedId: 'n4' })).toMatchObject({
      isWell: false,
      sentence: 'n4 was removed from the cluster, so it does not know the current state: ask another node.',
    });
  });

  it('is not well when disks are full, and says whose and what to do', () => {
    const full = voters('uuu').map((voter) => ({ ...voter, isDiskFull: voter.nodeId !== 'n3' }));
    expect(standing('uuu', { voters: full, isRefusingAppends: true })).toMatchObject({
      isWell: false,
      fullDisks: ['n1', 'n2'],
      isRefusingAppends: true,
      sentence:
        'All 3 voters are up. No disk space on n1, n2: appends are refused, reads go on. Free some space, or remove old records: with `commitlog log compact NAME` from a compacted log, and with `commitlog log trim NAME --before OFFSET` from others.',
    });
  });

  it.each([
    { full: ['n1'], isRefusingAppends: false, effect: 'appends go on with the other nodes' },
    { full: ['n1', 'n2'], isRefusingAppends: true, effect: 'appends are refused' },
  ])('says $effect if the leader is idle and $full are full', ({ full, isRefusingAppends, effect }) => {
    const withDisks = voters('uuu').map((voter) => ({ ...voter, isDiskFull: full.includes(voter.nodeId) }));
    expect(standing('uuu', { voters: withDisks, leaderId: 'n3' })).toMatchObject({
      isRefusingAppends,
      sentence: expect.stringContaining(effect),
    });
  });
});
