/** Number of errors in one description, so that cycles and long lists end. */
const errorsMax = 6;

type Fields = Partial<Record<'name' | 'code' | 'message' | 'cause' | 'errors', unknown>>;

/**
 * Describes a value that a handler, callback or codec has thrown, which need not be an `Error`. The
 * reason often lies in its `cause` or its `errors`, as with `fetch failed`. The values of other
 * properties are left out: those of an HTTP client's error contain the request's credentials.
 */
export function describeThrown(thrown: unknown): string {
  const seen = new Set<unknown>();
  const describe = (value: unknown): string => {
    seen.add(value);
    const own = summaryOf(value);
    const reasons: string[] = [];
    for (const reason of reasonsOf(value)) {
      if (seen.has(reason) || seen.size === errorsMax) continue;
      const text = describe(reason);
      // A wrapper often repeats the message of its cause.
      if (!own.includes(text.replace(/^\w*Error: /, ''))) reasons.push(text);
    }
    return reasons.length === 0 ? own : `${own}; caused by ${reasons.join('; and ')}`;
  };
  return describe(thrown);
}

/** One value, without its reasons. */
export function summaryOf(thrown: unknown): string {
  if (typeof thrown !== 'object' || thrown === null)
    return typeof thrown === 'function' ? 'a function' : String(thrown);
  try {
    const { name, code, message } = thrown as Fields;
    const text = typeof message === 'string' ? message : '';
    const isCodeNew = (typeof code === 'string' || typeof code === 'number') && !text.includes(`${code}`);
    const described = [typeof name === 'string' ? name : '', text].filter((part) => part !== '').join(': ');
    if (described === '') return isCodeNew ? `an object with the code ${code}` : withoutMessage(thrown);
    return isCodeNew ? `${described} (${code})` : described;
  } catch {
    return 'a value that cannot be printed';
  }
}

/** For example a response, or the JSON of one. Only some fields are known to hold no secrets. */
function withoutMessage(thrown: object): string {
  const fields = ['status', 'statusCode', 'error', 'reason'].flatMap((name) => {
    const value: unknown = Reflect.get(thrown, name);
    return typeof value === 'string' || typeof value === 'number' ? [`${name}: ${value}`] : [];
  });
  if (fields.length > 0) return fields.join(', ');
  const names = Object.keys(thrown).slice(0, 10);
  return names.length === 0 ? 'an object without a message' : `an object with the fields ${names.join(', ')}`;
}

/** The `cause` and the `errors` of a value. Some APIs nest their error in `error`. */
export function reasonsOf(thrown: unknown): readonly unknown[] {
  try {
    const { cause, errors, error } = Object(thrown) as Fields & { readonly error?: unknown };
    const nested = typeof error === 'object' ? error : undefined;
    const listed: unknown[] = Array.isArray(errors) ? errors.slice(0, errorsMax) : [];
    return [cause, nested, ...listed].filter((reason) => reason !== undefined && reason !== null);
  } catch {
    // A getter has thrown.
    return [];
  }
}
