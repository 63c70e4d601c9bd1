import { Cron } from 'croner';

/** A cron expression and its time zone. Entries with equal ones usually share one object. */
export interface Recurrence {
  readonly cron: string;
  readonly timeZone: string;
}

const cronCharactersMax = 256;
/** Number of expressions that are kept parsed. */
const parsedMax = 1000;
const parsed = new Map<string, ParsedCron>();

class ParsedCron {
  readonly recurrence: Recurrence;
  readonly #cron: Cron;
  /** A search takes 70 µs, and many entries ask for the same tick. */
  #last: { readonly afterMs: number; readonly tickMs: number } | undefined;

  constructor(recurrence: Recurrence) {
    this.recurrence = recurrence;
    // With this rule, a daily 02:30 runs once on both days on which the clocks change.
    this.#cron = new Cron(recurrence.cron, { timezone: recurrence.timeZone, fixedTimeRule: 'no-wildcard' });
  }

  tickAfter(afterMs: number): number | undefined {
    const last = this.#last;
    if (last !== undefined && last.afterMs <= afterMs && afterMs < last.tickMs) return last.tickMs;
    const tickMs = this.#cron.nextRun(new Date(afterMs))?.getTime();
    if (tickMs !== undefined) this.#last = { afterMs, tickMs };
    return tickMs;
  }
}

/** @throws RangeError with the cause, for an invalid expression or zone */
export function recurrenceOf(cron: string, timeZone: string): Recurrence {
  return parse({ cron, timeZone }).recurrence;
}

/** The first tick after a time, in ms since 1970; `undefined` if there is none. */
export function tickAfter(afterMs: number, recurrence: Recurrence): number | undefined {
  return parse(recurrence).tickAfter(afterMs);
}

export function isSameRecurrence(one: Recurrence | undefined, other: Recurrence | undefined): boolean {
  return one !== undefined && one.cron === other?.cron && one.timeZone === other.timeZone;
}

function parse(recurrence: Recurrence): ParsedCron {
  if (parsed.size === parsedMax) parsed.clear();
  return parsed.getOrInsertComputed(`${recurrence.timeZone}\n${recurrence.cron}`, () => {
    requireTimeZone(recurrence.timeZone);
    try {
      if (recurrence.cron.length > cronCharactersMax) throw new Error(`it has over ${cronCharactersMax} characters`);
      // The library would take such a text for a single date.
      if (recurrence.cron.includes(':')) throw new Error('for a single time, use "at"');
      return new ParsedCron(recurrence);
    } catch (cause) {
      const why = (cause as Error).message.replace(/^CronPattern: /, '');
      throw new RangeError(`expected a cron expression such as "0 3 * * *", got ${shown(recurrence.cron)}: ${why}`);
    }
  });
}

function requireTimeZone(timeZone: string): void {
  try {
    new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions();
  } catch {
    throw new RangeError(`expected a time zone such as "Europe/Oslo" or "UTC", got ${shown(timeZone)}`);
  }
}

/** A user's text in a message. */
export function shown(text: string): string {
  return JSON.stringify(text.length <= 64 ? text : `${text.slice(0, 63)}…`);
}
