/** Turns the slices of a row into its figures and its verdict. */
import { median } from '../../../scripts/kit/statistics.js';
import type { Row, Target, Unit } from './row.js';
import type { Outcome, SideName } from './runner.js';

interface Figures {
  readonly system: string;
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

interface Verdict {
  readonly text: string;
  /** In the row's unit. `null` if the figure that it depends on was not measured. */
  readonly limit: number | null;
  readonly isMet: boolean | null;
}

/** The first comment of main.ts explains the fields. */
export interface Result extends Readonly<Record<SideName, Figures | null>> {
  readonly name: string;
  readonly title: string;
  readonly unit: Unit | null;
  readonly speed: { readonly toBaseline: number | null; readonly toPeer: number | null };
  readonly target: Verdict | null;
  readonly failures: readonly string[];
}

/** @param earlier the results that a target can refer to */
export function resultOf(
  { name, title, target }: Pick<Row, 'name' | 'title' | 'target'>,
  outcomes: readonly Outcome[],
  earlier: readonly Result[],
): Result {
  const unit = outcomes.find((outcome) => outcome.unit !== undefined)?.unit ?? null;
  const figuresOf = (side: SideName): Figures | null => {
    const outcome = outcomes.find((each) => each.name === side && each.error === undefined);
    if (outcome === undefined) return null;
    const slices = outcome.slices.map(significant);
    return { system: outcome.title, median: median(slices), min: Math.min(...slices), max: Math.max(...slices) };
  };
  const sides = { commitlog: figuresOf('commitlog'), baseline: figuresOf('baseline'), peer: figuresOf('peer') };
  const speedTo = (other: Figures | null): number | null =>
    sides.commitlog && other && significant(speedOf(unit, sides.commitlog.median, other.median));
  const result = {
    ...{ name, title, unit, ...sides },
    speed: { toBaseline: speedTo(sides.baseline), toPeer: speedTo(sides.peer) },
    target: null,
    failures: outcomes.flatMap((outcome) => (outcome.error === undefined ? [] : `${outcome.name}: ${outcome.error}`)),
  };
  return target === undefined ? result : { ...result, target: verdictOf(target, result, earlier) };
}

function verdictOf(target: Target, result: Result, earlier: readonly Result[]): Verdict {
  const { unit, commitlog } = result;
  const judged = (text: string, limit: number | null): Verdict => ({
    text,
    limit,
    isMet: commitlog === null || limit === null ? null : speedOf(unit, commitlog.median, limit) >= 1,
  });
  if ('figure' in target) return judged(figureText(target.figure, unit), target.figure);
  const other = target.of === 'row' ? earlier.find(({ name }) => name === target.row)?.commitlog : result[target.of];
  const factor = unit === 'ms' ? 1 / target.speed : target.speed;
  const owner = target.of === 'row' ? target.row : `the ${target.of}`;
  const text = `${factor === 1 ? '' : `${significant(factor)} times `}the ${unit === 'ms' ? 'time' : 'rate'} of ${owner}`;
  return judged(text, other ? significant(other.median * factor) : null);
}

export function resultText({ name, title, unit, speed, target, failures, ...sides }: Result): string {
  const line = (label: string, text: string): string => `  ${label.padEnd(18)}${text}`;
  const sideLines = (figures: Figures | null, label: string | undefined, ratio: number | null): string[] => {
    if (figures === null) return [];
    const text = `${figureText(figures.median, unit)} (${numberText(figures.min)} to ${numberText(figures.max)})`;
    return [
      line(label ?? figures.system, ratio === null ? text : `${text.padEnd(40)} we have ${ratio} times its speed`),
    ];
  };
  const verdict = target?.isMet === null ? 'not judged' : target?.isMet ? 'met' : 'MISSED';
  return [
    `${name}: ${title}`,
    ...sideLines(sides.commitlog, 'Commitlog', null),
    ...sideLines(sides.baseline, 'baseline', speed.toBaseline),
    ...sideLines(sides.peer, undefined, speed.toPeer),
    ...(target === null ? [] : [line('target', `${target.text}: ${verdict}`)]),
    ...failures.map((failure) => line('FAILED', failure)),
  ].join('\n');
}

/** Above 1 if the figure is the better one. */
function speedOf(unit: Unit | null, figure: number, other: number): number {
  return unit === 'ms' ? other / figure : figure / other;
}

function figureText(figure: number, unit: Unit | null): string {
  return `${numberText(figure)}${unit === 'ms' ? ' ms' : (unit ?? '')}`;
}

function numberText(figure: number): string {
  return figure.toLocaleString('en-US', { maximumSignificantDigits: 3 });
}

function significant(figure: number): number {
  return Number(figure.toPrecision(3));
}
