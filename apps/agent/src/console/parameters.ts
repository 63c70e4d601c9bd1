import { ApiError } from '@commitlog/api';
import type { NamedLogs, ReadOptions } from '@commitlog/broker';

/** The parameters of a request. The functions here throw ApiError `INVALID_REQUEST`. */
export type Parameters = Readonly<Record<string, string | undefined>>;

/** The parameters in a body, which has those that are too long or too private for a URL. */
export function parametersIn(body: string): Parameters {
  try {
    const sent = JSON.parse(body || '{}');
    const isObject = typeof sent === 'object' && !Array.isArray(sent);
    if (isObject && Object.values(sent).every((value) => typeof value === 'string')) return sent;
  } catch {
    // The error below says what is expected.
  }
  throw invalid('body', 'expected a JSON object whose values are strings');
}

export function wholeNumber(parameters: Parameters, name: string): number {
  const text = parameters[name] ?? '';
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw invalid(name, `expected a whole number, got "${text.slice(0, 100)}"`);
}

/** Whether a flag is given. */
export function isSet(parameters: Parameters, name: string): boolean {
  const text = parameters[name] ?? 'false';
  if (text === 'true' || text === 'false') return text === 'true';
  throw invalid(name, `expected true or false, got "${text.slice(0, 100)}"`);
}

type Partitions = Pick<NamedLogs, 'logs' | 'partitioned'>;

/** One offset for each partition, separated by commas. Those that were added since then get 0. */
export function offsetsOf(
  parameters: Parameters,
  name: string,
  { logs, partitioned }: Partitions,
): number[] | undefined {
  const count = logs.length;
  const texts = parameters[name]?.split(',');
  if (texts === undefined) return undefined;
  if (texts.length !== count && !partitioned?.earlierCounts?.includes(texts.length)) {
    const expected = count === 1 ? 'one offset' : `an offset for each of the ${count} partitions`;
    throw invalid(name, `expected ${expected}, got ${texts.length}`);
  }
  return logs.map((_, at) => wholeNumber({ [name]: texts[at] ?? '0' }, name));
}

/** Where each partition is read from, by `offset` or `timeMs`; `undefined` without both. */
export function placesOf(parameters: Parameters, log: Partitions): ReadOptions['from'][] | undefined {
  const count = log.logs.length;
  if (parameters.offset === 'start') return new Array(count).fill('start');
  if (parameters.timeMs !== undefined) return new Array(count).fill({ time: wholeNumber(parameters, 'timeMs') });
  const lineages = parameters.lineage?.split(',');
  return offsetsOf(parameters, 'offset', log)?.map((offset, at) => ({
    offset,
    lineage: lineages?.[at] || undefined,
  }));
}

export function invalid(field: string, message: string): ApiError {
  return new ApiError('INVALID_REQUEST', `${field}: ${message}`, { metadata: { field } });
}
