import { expect, test } from 'vitest';
import { Lab } from '../../sim/scenarios/lab.js';

/** A follower of n2 that has asked for the read 1, and has asked again for it and the read 2. */
function askedTwice(): { readonly lab: Lab; readonly requests: readonly number[] } {
  const lab = new Lab({ log: [1] });
  lab.append(2, { prevIndex: 1, prevTerm: 1, commit: 1 });
  lab.step({ kind: 'read-index', token: 1 });
  lab.step({ kind: 'read-index', token: 2 });
  lab.pass(25);
  const requests = lab.take('read-request').map(({ request }) => request);
  expect(requests).toHaveLength(2);
  return { lab, requests };
}

/** The tokens of the reads that the leader's answer confirms. */
function confirmedBy(lab: Lab, request: number): number[] {
  const effects = lab.receive('read-answer', 2, { request, index: 1 });
  return effects.flatMap((effect) => (effect.kind === 'read-ready' ? [effect.token] : []));
}

test('a follower uses a slow answer for the reads that began before its request', () => {
  const { lab, requests } = askedTwice();
  expect(requests.map((request) => confirmedBy(lab, request))).toEqual([[1], [2]]);
});

test('the answer to a repeated request confirms all earlier reads', () => {
  const { lab, requests } = askedTwice();
  expect(confirmedBy(lab, requests[1]!)).toEqual([1, 2]);
});
