import { element } from './dom.js';
import { countText } from './shown.js';

interface Sample {
  readonly atMs: number;
  readonly value: number;
}

/** The time that a chart covers at most. */
const spanMs = 120_000;
/** A rate over a shorter time is mostly noise. */
const apartMsMin = 1000;
const seriesMax = 5000;

/** What this page has seen, least recently used first. Nodes keep no history. */
const series = new Map<string, readonly Sample[]>();

/** Notes the end of a log, and returns its records per second with a chart. */
export function rateTrend(log: string, end: number | undefined): HTMLElement | string {
  const ends = note(`end ${log}`, end);
  const rates = ends.slice(1).map(({ atMs, value }, at) => {
    const before = ends[at]!;
    return { atMs, value: Math.max(((value - before.value) * 1000) / (atMs - before.atMs), 0) };
  });
  return rates.length === 0 ? '' : trendOf('rate', rates, rates.at(-1)!.value);
}

/** Notes a lag, and returns it with a chart. @param key identifies the log or group */
export function lagTrend(key: string, lag: number | undefined): HTMLElement | string {
  const lags = note(`lag ${key}`, lag);
  return lag === undefined ? '' : trendOf('lag', lags, lag);
}

function note(key: string, value: number | undefined): readonly Sample[] {
  if (value === undefined) return [];
  const atMs = performance.now();
  const samples = (series.get(key) ?? []).filter((sample) => atMs - sample.atMs <= spanMs);
  if (samples.length === 0 || atMs - samples.at(-1)!.atMs >= apartMsMin) samples.push({ atMs, value });
  series.delete(key);
  series.set(key, samples);
  if (series.size > seriesMax) series.delete(series.keys().next().value!);
  return samples;
}

/** The vertical axis goes from 0 to the highest value. */
function trendOf(kind: 'rate' | 'lag', samples: readonly Sample[], now: number): HTMLElement {
  const highest = Math.max(...samples.map(({ value }) => value));
  const firstMs = samples[0]!.atMs;
  const widthMs = samples.at(-1)!.atMs - firstMs;
  const title = `Highest ${kind} in the last ${Math.round(widthMs / 1000)} s: ${numberText(highest)}`;
  const chart = shape('svg', { viewBox: '0 0 100 20', preserveAspectRatio: 'none', role: 'img', 'aria-label': title });
  if (widthMs > 0) {
    const pointOf = ({ atMs, value }: Sample): string =>
      `${((100 * (atMs - firstMs)) / widthMs).toFixed(1)},${(20 - (20 * value) / (highest || 1)).toFixed(1)}`;
    const points = samples.map(pointOf).join(' ');
    chart.append(shape('polygon', { points: `0,20 ${points} 100,20` }), shape('polyline', { points }));
  }
  return element('span', { class: `trend ${highest === 0 ? 'idle' : kind}`, title }, numberText(now), chart);
}

function numberText(value: number): string {
  return countText(Number(value.toFixed(value < 10 ? 1 : 0)));
}

function shape(tag: string, attributes: Readonly<Record<string, string>>): SVGElement {
  const made = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  return made;
}
