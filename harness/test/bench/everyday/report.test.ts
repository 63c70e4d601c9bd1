import { expect, it } from 'vitest';
import { resultOf, resultText } from '../../../bench/everyday/report.js';
import type { Target, Unit } from '../../../bench/everyday/row.js';
import type { Outcome, SideName } from '../../../bench/everyday/runner.js';

const row = { name: 'reads/page', title: 'a page' };
const outcome = (name: SideName, unit: Unit, ...slices: number[]): Outcome => ({ name, title: name, unit, slices });

it.each<[Unit, Target, number, boolean]>([
  ['ms', { figure: 10 }, 10, true],
  ['ms', { figure: 9 }, 9, false],
  ['/s', { figure: 9 }, 9, true],
  ['/s', { figure: 11 }, 11, false],
  ['ms', { speed: 2, of: 'peer' }, 15, true],
  ['/s', { speed: 0.5, of: 'peer' }, 15, false],
  ['ms', { speed: 1 / 4, of: 'row', row: 'reads/offset' }, 8, false],
])('judges 10 %s against 30 of the peer, with the target %j', (unit, target, limit, isMet) => {
  const earlier = resultOf({ name: 'reads/offset', title: '' }, [outcome('commitlog', unit, 2)], []);
  const outcomes = [outcome('commitlog', unit, 50, 10, 7), outcome('peer', unit, 30)];
  expect(resultOf({ ...row, target }, outcomes, [earlier]).target).toMatchObject({ limit, isMet });
});

it('has a speed above 1 for a shorter time and for a higher rate', () => {
  const speedIn = (unit: Unit): object =>
    resultOf(row, [outcome('commitlog', unit, 10), outcome('baseline', unit, 40), outcome('peer', unit, 5)], []).speed;
  expect(speedIn('ms')).toEqual({ toBaseline: 4, toPeer: 0.5 });
  expect(speedIn('/s')).toEqual({ toBaseline: 0.25, toPeer: 2 });
});

it('reports neither the slices of a failed side nor a verdict that needs them', () => {
  const outcomes = [outcome('commitlog', 'ms', 1), { ...outcome('peer', 'ms', 30), error: 'a record is missing' }];
  const result = resultOf({ ...row, target: { speed: 1, of: 'peer' } }, outcomes, []);
  expect(result).toMatchObject({ peer: null, target: { isMet: null }, failures: ['peer: a record is missing'] });
  expect(resultText(result)).toMatch(/not judged\n +FAILED +peer: a record is missing$/);
});
