/** Matches the strings of valid JSON, and captures the numbers between them. */
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.eE+-]*)/g;

/**
 * A field of a parsed JSON value; `undefined` if it has none.
 *
 * @param path names of fields and indexes of arrays, separated by dots. A name may itself contain
 * dots, as in flattened exports
 */
export function jsonField(json: unknown, path: string): unknown {
  if (typeof json !== 'object' || json === null) return undefined;
  const own = (name: string): unknown =>
    Object.prototype.propertyIsEnumerable.call(json, name) ? (json as Record<string, unknown>)[name] : undefined;
  for (let dot = path.indexOf('.'); dot !== -1; dot = path.indexOf('.', dot + 1)) {
    const nested = jsonField(own(path.slice(0, dot)), path.slice(dot + 1));
    if (nested !== undefined) return nested;
  }
  return own(path);
}

/** The number in a field of valid JSON, with the digits that `JSON.parse` would round. */
export function jsonNumberText(json: string, path: string): string {
  const quoted = json.replace(stringOrNumber, (match, number?: string) =>
    number === undefined ? match : `"${number}"`,
  );
  return jsonField(JSON.parse(quoted), path) as string;
}
