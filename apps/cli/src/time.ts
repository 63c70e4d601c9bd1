const pattern =
  /^(\d{4}-\d\d)(?:-(\d\d)(?:[T ](\d\d:\d\d(?::[0-5]\d(?:[.,]\d{1,9})?)?))?)?(?: ?(Z|UTC|[+-]\d\d(?::?\d\d)?))?$/i;

/**
 * A time as ISO 8601 writes it, in ms since 1970: `2026-12-19`, `2026-12-19 14:00`,
 * `2026-12-19T14:00:00.250+01:00`. Without a zone it is local time, also where there is only a
 * date; `Date.parse` would take a date alone as UTC.
 *
 * @returns `undefined` for other text, and for a day or an hour that does not exist
 */
export function timeOf(text: string): number | undefined {
  const [, month, day = '01', time = '00:00', zone] = pattern.exec(text) ?? [];
  if (month === undefined) return undefined;
  try {
    const written = Temporal.PlainDateTime.from(`${month}-${day}T${time}`);
    if (zone === undefined) return Date.parse(written.toString());
    return written.toZonedDateTime(/^z$/i.test(zone) ? 'UTC' : zone).epochMilliseconds;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
