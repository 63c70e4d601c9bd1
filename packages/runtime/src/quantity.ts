/** Sizes and durations as people write them: `10 GiB`, `1.5h`, `1h30m`, `7 days`. */

/** The units of one kind of quantity. */
export interface Units {
  /** The unit of a number without one. */
  readonly base: string;
  /** The units that messages name, from the smallest up, each with its value in the base unit. */
  readonly named: Readonly<Record<string, number>>;
  /** Other spellings, in lower case, each with the unit or the quantity that it stands for. */
  readonly spellings: Readonly<Record<string, string>>;
  /** Usual retention limits, for messages. */
  readonly examples: string;
}

export const timeUnits: Units = {
  base: 'ms',
  named: { ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 },
  spellings: {
    ...{ msec: 'ms', millisecond: 'ms', milliseconds: 'ms', sec: 's', secs: 's', second: 's', seconds: 's' },
    ...{ m: 'min', mins: 'min', minute: 'min', minutes: 'min', hr: 'h', hrs: 'h', hour: 'h', hours: 'h' },
    ...{ day: 'd', days: 'd', w: '7d', week: '7d', weeks: '7d' },
  },
  examples: '30d or 12h',
};

/**
 * `M`, `G` and so on are missing: Docker and Java take them for MiB and GiB, Kubernetes for MB and
 * GB.
 */
export const byteUnits: Units = {
  base: 'B',
  named: { B: 1, kB: 1e3, KiB: 2 ** 10, MB: 1e6, MiB: 2 ** 20, GB: 1e9, GiB: 2 ** 30, TB: 1e12, TiB: 2 ** 40 },
  spellings: { byte: 'B', bytes: 'B', ki: 'KiB', mi: 'MiB', gi: 'GiB', ti: 'TiB' },
  examples: '10GiB or 500MB',
};

/** @returns the quantity in the base unit, or `undefined` if the text is not one */
export function parseQuantity(text: string, units: Units): number | undefined {
  const written = text.trim();
  if (/^\d+(\.\d+)?$/.test(written)) return Number(written);
  const parts = partsOf(written);
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== written) return undefined;
  let total = 0;
  for (const [, digits, unit] of parts) total += Number(digits) * (unitValue(unit!, units) ?? Number.NaN);
  // 1.1 h is not a whole number of milliseconds in floating-point arithmetic.
  return Number.isNaN(total) ? undefined : Math.round(total);
}

/** Whether the text is a number without a unit. */
export function isWithoutUnit(text: string): boolean {
  return /^\s*\d+(\.\d+)?\s*$/.test(text);
}

/**
 * The rule for an age or a size after which records are removed: its unit must not be a guess. A
 * bare number may be meant as seconds, days or gigabytes. `6m` is six months in restic and borg, so
 * `m` counts as minutes only after hours or before seconds, as in `1h30m`.
 *
 * @returns what an error should say that it expects; `undefined` if the unit is clear, or if the
 *   text is no quantity at all
 */
export function clearerUnit(text: string, units: Units): string | undefined {
  // Zero is the same in all units.
  if (!parseQuantity(text, units)) return undefined;
  if (isWithoutUnit(text)) return `a unit after the number, such as ${units.examples}`;
  const written = partsOf(text.trim()).map(([, , unit]) => unit!);
  const values = written.map((unit) => unitValue(unit, units));
  const { h, s } = timeUnits.named;
  const hasBareM = written.some((unit, at) => unit === 'm' && values[at - 1] !== h && values[at + 1] !== s);
  return hasBareM ? 'min for minutes, or days such as 180d for months, because m can mean both' : undefined;
}

/** A quantity for people, in its largest fitting unit: `1 MiB`, `10.1 min`. */
export function quantityText(value: number, { base, named }: Units): string {
  const fitting = Object.entries(named).filter(([, unit]) => value >= unit);
  const exact = fitting.filter(([, unit]) => value % unit === 0).at(-1);
  const [name, unit] = fitting.at(-1) ?? [base, 1];
  if (exact !== undefined && value / exact[1] < 1000) return `${value / exact[1]} ${exact[0]}`;
  return `${Number((value / unit).toFixed(1))} ${name}`;
}

/**
 * A measured size, in powers of 1,024 like the sizes in the settings: `812 B`, `21.3 KiB`. For a
 * limit that a user has set, {@link quantityText} keeps the unit in which it was written.
 */
export function sizeText(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  // A value that would be rounded to 1024.0 becomes 1.0 of the next unit.
  const power = units.findIndex((_, at) => bytes < 1023.95 * 1024 ** at || at === units.length - 1);
  return power === 0 ? `${bytes} B` : `${(bytes / 1024 ** power).toFixed(1)} ${units[power]}`;
}

/** A whole quantity without rounding, as {@link parseQuantity} reads it: `30d`, `90s`. */
export function exactText(value: number, { base, named }: Units): string {
  const [name, unit] = Object.entries(named).findLast(([, each]) => value >= each && value % each === 0) ?? [base, 1];
  return `${value / unit}${name}`;
}

/** Each match has a number and its unit. */
function partsOf(written: string): RegExpExecArray[] {
  return [...written.matchAll(/(\d+(?:\.\d+)?)\s*([A-Za-z]+)\s*/gy)];
}

function unitValue(unit: string, units: Units): number | undefined {
  const { named, spellings } = units;
  const lower = unit.toLowerCase();
  // "M" is a month or a mega-something, never a minute.
  const spelled = unit === 'M' ? undefined : Object.hasOwn(spellings, lower) ? spellings[lower] : undefined;
  const name = spelled ?? Object.keys(named).find((each) => each.toLowerCase() === lower);
  return name === undefined ? undefined : (named[name] ?? parseQuantity(name, units));
}
