import type { LogHandle } from '@commitlog/client';
import { Progress } from '../presentation/progress.js';
import { count } from '../presentation/quantity.js';
import type { World } from '../world.js';
import { consume, isAllThere, type LogRange } from './consume.js';
import type { Measured, Watch } from './measured.js';
import { Payload } from './payload.js';
import { produce } from './produce.js';

export type What = 'produce' | 'consume' | 'both';

export interface BenchSettings {
  readonly what: What;
  readonly records: number;
  readonly warmUp: number;
  /** Size of each value in bytes. */
  readonly size: number;
  readonly inFlight: number;
  readonly rate?: number;
  readonly verify: boolean;
}

export interface BenchResult {
  readonly produce?: Measured;
  readonly consume?: Measured;
  /**
   * Whether each appended record was read back once, unchanged and in order. Absent without
   * `--verify`.
   */
  readonly verified?: boolean;
}

/** @throws CommitlogError, CommandError `interrupted` */
export async function bench(
  logs: readonly LogHandle[],
  { what, records, warmUp, size, inFlight, rate, verify }: BenchSettings,
  signal: AbortSignal,
  { err, clock, random }: World,
): Promise<BenchResult> {
  const progress = new Progress(err, clock);
  const phase = (name: string, all: number): { clock: World['clock']; watch: Watch } => {
    const beganMs = clock.monotonicMs();
    const watch: Watch = (records) =>
      progress.show(() => {
        const perSecond = (records * 1000) / Math.max(clock.monotonicMs() - beganMs, 1);
        return `${name}: ${count(records)} of ${count(all)}, ${count(perSecond)}/s`;
      });
    return { clock, watch };
  };
  const reading = (name: string, ranges: readonly LogRange[]): Promise<Measured> => {
    const all = ranges.reduce((sum, { limit }) => sum + limit, 0);
    return consume(ranges, signal, phase(name, all));
  };
  try {
    if (what === 'consume') {
      const starts = logs.map((log) => ({ log, from: 'start' as const }));
      await reading('warming up', sharing(starts, warmUp));
      return { consume: await reading('consuming', sharing(starts, records)) };
    }
    const payload = new Payload(size, random);
    const paced = { payload, inFlight, signal, ...(rate !== undefined && { rate }) };
    const appending = (name: string, from: number, many: number) =>
      produce(logs, { ...paced, from, records: many }, phase(name, many));
    if (warmUp > 0) await appending('warming up', 0, warmUp);
    const { ranges, ...produced } = await appending('producing', warmUp, records);
    if (what === 'both' && warmUp > 0) await reading('warming up', sharing(ranges, warmUp));
    const consumed = what === 'both' ? await reading('consuming', ranges) : undefined;
    const { watch } = phase('verifying', records);
    const wanted = { payload, from: warmUp, records };
    return {
      produce: produced,
      ...(consumed && { consume: consumed }),
      ...(verify && { verified: await isAllThere(ranges, wanted, signal, watch) }),
    };
  } finally {
    progress.end();
  }
}

/** Divides a number of records evenly. */
function sharing(starts: readonly Omit<LogRange, 'limit'>[], records: number): readonly LogRange[] {
  return starts.map((start, at) => ({ ...start, limit: Math.floor((records + at) / starts.length) }));
}
