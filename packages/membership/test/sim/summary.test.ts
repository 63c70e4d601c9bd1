import { expect, test } from 'vitest';
import { MembershipSummary } from '../../sim/summary.js';

const run = {
  seed: '0x1',
  nodes: 3,
  violation: null,
  vacuous: null,
  simulatedMs: 1,
  events: 1,
  detectMs: [5_000],
  sometimes: { rare: 1 },
};

function summaryOf(plain: number, lifeguard: number, detectMs: readonly number[] = run.detectMs): MembershipSummary {
  const summary = new MembershipSummary();
  for (let seed = 0; seed < 20; seed++) summary.add({ ...run, detectMs });
  summary.addExtra({ isLifeguardOn: false, count: plain });
  summary.addExtra({ isLifeguardOn: true, count: lifeguard });
  return summary;
}

test.each([
  ['fifty times fewer false positives with Lifeguard', summaryOf(500, 10), []],
  [
    'one false positive too many',
    summaryOf(500, 11),
    [/11 false positives with Lifeguard, 500 without: not 50 times fewer/],
  ],
  ['too few false positives to compare', summaryOf(499, 0), [/only 499 false positives without Lifeguard/]],
  ['no kill was measured', summaryOf(500, 0, []), [/no kill was timed/]],
])('the verdict on %s is correct', (_what, summary, complaints) => {
  expect(summary.complaints).toEqual(complaints.map((complaint) => expect.stringMatching(complaint)));
  expect(summary.isGood).toBe(complaints.length === 0);
});

test('a violation or a vacuous seed fails the run', () => {
  for (const wrong of [{ violation: { invariant: 'i', what: 'w', atMs: 1 } }, { vacuous: 'nothing happened' }]) {
    const summary = summaryOf(500, 0);
    summary.add({ ...run, ...wrong });
    expect(summary.isGood).toBe(false);
  }
});

test('names rare states that no seed reached', () => {
  const summary = summaryOf(500, 0);
  for (let seed = 0; seed < 300; seed++) summary.add({ ...run, sometimes: { rarer: 0 } });
  expect(summary.complaints).toEqual(['never reached: rarer']);
});
