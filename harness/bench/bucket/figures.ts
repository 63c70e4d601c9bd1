import { median, rounded } from '../../../scripts/kit/statistics.js';
import type { Cost } from './command-cost.js';

export interface Measurement extends Pick<Cost, 'seconds' | 'peakRssMb'> {
  /** For a plain transfer or copy of the same size, in the same turn. */
  readonly plainSeconds: number | undefined;
}

/** The medians of the rounds. */
export interface Figures {
  readonly mbPerSecond: number;
  readonly range: readonly [slowest: number, fastest: number];
  readonly peakRssMb: number;
  readonly plainMbPerSecond?: number;
  /** The speed, divided by that of the plain transfer or copy in the same turn. */
  readonly ofPlain?: number;
}

export function figuresOf(rounds: readonly Measurement[], megabytes: number): Figures {
  const speeds = rounds.map(({ seconds }) => rounded(megabytes / seconds, 1));
  const figures: Figures = {
    mbPerSecond: median(speeds),
    range: [Math.min(...speeds), Math.max(...speeds)],
    peakRssMb: median(rounds.map(({ peakRssMb }) => peakRssMb)),
  };
  const plainSpeeds = rounds.flatMap(({ plainSeconds }) => (plainSeconds ? [megabytes / plainSeconds] : []));
  if (plainSpeeds.length === 0) return figures;
  const ofPlain = rounded(median(speeds.map((speed, at) => speed / plainSpeeds[at]!)), 2);
  return { ...figures, plainMbPerSecond: rounded(median(plainSpeeds), 1), ofPlain };
}
