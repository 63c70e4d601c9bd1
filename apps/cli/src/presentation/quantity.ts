/** A whole number with thousands separators: `1,048,576`. */
export function count(value: number): string {
  const whole = Math.round(value);
  // The first use of a locale delays a command by 10 ms.
  return Number.isSafeInteger(whole) ? `${whole}`.replaceAll(/\B(?=(\d{3})+$)/g, ',') : whole.toLocaleString('en-US');
}

/** A number and a noun: `1 segment`, `6 segments`. */
export function some(value: number, one: string, many: string = `${one}s`): string {
  return `${count(value)} ${value === 1 ? one : many}`;
}

/** A duration: `0.4 ms`, `17 ms`, `2.3 s`. */
export function duration(ms: number): string {
  if (ms >= 1000) return `${(ms / 1000).toFixed(1)} s`;
  return ms < 9.95 ? `${ms.toFixed(1)} ms` : `${ms.toFixed(0)} ms`;
}

/** About how long ago something was: `2.3 s`, `17 min`, `5 h`; a dash for 0. */
export function delay(ms: number): string {
  if (ms === 0) return '-';
  const units = { d: 86_400_000, h: 3_600_000, min: 60_000 };
  // The first unit of which there are at least two.
  const found = Object.entries(units).find(([, unit]) => ms >= 2 * unit);
  return found === undefined ? duration(ms) : `${count(ms / found[1])} ${found[0]}`;
}

/** A long duration in its largest whole unit: `30 d`, `36 h`. */
export function age(ms: number): string {
  if (ms === 0) return '0 s';
  const units = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1000 };
  const found = Object.entries(units).find(([, unit]) => ms % unit === 0);
  return found === undefined ? `${count(ms)} ms` : `${count(ms / found[1])} ${found[0]}`;
}

/** A time in ISO 8601; a dash if there is none. */
export function moment(ms: number): string {
  const isShown = ms > 0 && ms <= 8_640_000_000_000_000;
  return isShown ? new Date(ms).toISOString() : '-';
}

/** A range of numbers: `7`, `7 to 12`, a dash if it is empty. */
export function range(first: number, last: number): string {
  if (last < first) return '-';
  return first === last ? count(first) : `${count(first)} to ${count(last)}`;
}
