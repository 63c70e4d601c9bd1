import type { Case, Plan } from '../comparison/plan.js';
import { type ChosenCase, chosenSystems, type Flags } from './flags.js';
import type { SystemName } from './systems.js';

const coldMs = 10_000;

/**
 * Compares each system with the reference. No third system runs meanwhile, because even an idle one
 * changes the result. If the reference cannot run, each system is measured alone, without a pause.
 *
 * @param names the chosen systems that can run
 */
export function planOf(flags: Flags, names: readonly SystemName[]): Plan<SystemName> {
  const reference = chosenSystems(flags).at(-1)!;
  const isCompared = names.length > 1 && names.includes(reference);
  return {
    groups: isCompared ? names.slice(0, -1).map((name) => [name, reference]) : names.map((name) => [name]),
    cases: flags.cases.map((chosen) => caseOf(flags, chosen, isCompared)),
    rounds: flags.rounds,
    warmUp: { maxMs: 1000 * flags.warmUp, measuredMs: 1000 * flags.seconds },
  };
}

function caseOf(flags: Flags, chosen: ChosenCase, isCompared: boolean): Case {
  const { partitions, clients, rate, isCold } = chosen;
  const setup = {
    title: `${partitions} partitions${clients === undefined ? '' : ` with ${clients} clients`}`,
    open: `${partitions} ${clients ?? 0}`,
    fullSpeed: '0',
  };
  const load = { title: caseText(chosen), setup, load: String(rate) };
  if (isCold) return { ...load, isCold, slices: 1, sliceMs: coldMs };
  const seconds = rate === 0 ? flags.seconds : (flags.fixedRateSeconds ?? flags.seconds);
  const slices = isCompared ? Math.ceil(seconds / flags.slice) : 1;
  return { ...load, slices, sliceMs: Math.round((1000 * seconds) / slices), leadInMs: 1000 * flags.leadIn };
}

export function caseText({ partitions, clients, rate, isCold }: ChosenCase): string {
  const log = `${partitions} ${partitions === 1 ? 'partition' : 'partitions'}`;
  if (isCold) return `${log} in the first ${coldMs / 1000} s of ${clients} new clients on a new cluster`;
  if (clients !== undefined) return `${log} with ${rate === 'lone' ? 'one of ' : ''}${clients} clients`;
  if (rate === 'lone') return `${log} with one append at a time`;
  return `${log} at ${rate === 0 ? 'full speed' : `${rate}/s`}`;
}
