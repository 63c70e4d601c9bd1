import { type BucketError, parseAddress as parseBucketAddress } from '@commitlog/bucket';
import { parseAddress } from '@commitlog/cluster';
import { isLoopback } from '@commitlog/membership/core';
import { type Address, byteUnits, parseQuantity, quantityText, timeUnits, type Units } from '@commitlog/runtime';
import * as z from 'zod';

/*
 * The kinds of values that settings have. Flags and environment variables are text, a YAML file has
 * types of its own: each kind accepts both. Error messages say what was expected. The caller adds
 * what was found, and where.
 */

/** What a source must know of a kind to read its values. */
export type Form =
  /** Text that keeps its spelling: `007` in YAML is not the number 7. */
  | 'text'
  /** Text that may begin with `~/` or `$HOME/`. */
  | 'path'
  /** Errors do not repeat a value with a password or a query. */
  | 'url'
  /** Errors repeat no value, because users may take the setting for the secret itself. */
  | 'secret'
  /** A flag may stand without a value. */
  | 'boolean'
  /** Values that are given several times add up. */
  | 'list'
  /** A number may have a unit. */
  | 'duration'
  | 'size';

/** @returns `undefined` for kinds that no source treats specially */
export function formOf(kind: z.ZodType): Form | undefined {
  return kind.meta()?.form as Form | undefined;
}

function withForm<T>(form: Form, kind: z.ZodType<T>): z.ZodType<T> {
  return kind.meta({ form });
}

/** The character that replaces bytes that are not UTF-8. */
const replacementCharacter = '\ufffd';

/** Text that is not empty. */
export function text(expected: string, pattern: RegExp = /./s): z.ZodType<string> {
  return withForm('text', textLike(expected, pattern));
}

/** The path of a file or directory. */
export function path(of: string): z.ZodType<string> {
  return withForm('path', textLike(`the path of ${of}`, /./s));
}

function textLike(expected: string, pattern: RegExp): z.ZodType<string> {
  return z
    .string({ error: `expected ${expected}` })
    .regex(pattern, `expected ${expected}`)
    .refine((written) => !written.includes(replacementCharacter), `expected ${expected}, in UTF-8`);
}

/** One of some words, in lower or upper case. */
export function choice<const T extends string>(values: readonly [T, ...T[]]): z.ZodType<T> {
  return z.preprocess(lowerCase, z.enum(values, { error: `expected one of ${values.join(', ')}` }));
}

export const boolean: z.ZodType<boolean> = withForm(
  'boolean',
  z.preprocess(trimmed, z.union([z.boolean(), z.stringbool()], { error: 'expected true or false' })),
);

/** One of some whole numbers. */
export function oneOf<const T extends number>(numbers: readonly [T, ...T[]]): z.ZodType<T> {
  const error = `expected ${numbers.join(', ').replace(/, ([^,]*)$/, ' or $1')}`;
  return z.preprocess(fromNumeral, z.literal([...numbers], { error }));
}

/** A whole number. */
export function wholeNumber(min: number, max: number): z.ZodType<number> {
  const error = `expected a whole number from ${min} to ${max}`;
  return z.preprocess(fromNumeral, z.int({ error }).min(min, error).max(max, error));
}

/** A number of bytes. */
export function bytes(min: number, max: number): z.ZodType<number> {
  return withForm('size', quantity('a size', byteUnits, { min, max, example: '512 MiB' }));
}

/** A duration in milliseconds. */
export function duration(minMs: number, maxMs: number): z.ZodType<number> {
  return withForm('duration', quantity('a duration', timeUnits, { min: minMs, max: maxMs, example: '10 s' }));
}

function quantity(
  what: string,
  units: Units,
  { min, max, example }: { readonly min: number; readonly max: number; readonly example: string },
): z.ZodType<number> {
  const range = `from ${min === 0 ? 0 : quantityText(min, units)} to ${quantityText(max, units)}`;
  const expected = `expected ${what} ${range}, such as "${example}" (units: ${Object.keys(units.named).join(', ')})`;
  return z.preprocess(
    (written) => (typeof written === 'string' ? parseQuantity(written, units) : written),
    z
      .number({ error: expected })
      .refine((value) => Number.isSafeInteger(value) && value >= min && value <= max, expected),
  );
}

/** `host:port`. Port 0, any free port, is for tests. */
function addressKind(isListener: boolean): z.ZodType<Address> {
  const form = 'expected host:port, with a port from 0 to 65535 and an IPv6 address in brackets';
  return z.string({ error: 'expected host:port, such as 10.0.0.1:7654' }).transform((written, context): Address => {
    const parsed = parseAddress(written, isListener);
    if (parsed !== undefined) return parsed;
    context.issues.push({ code: 'custom', message: form, input: written });
    return z.NEVER;
  });
}

/** Where others connect to. */
export const address: z.ZodType<Address> = addressKind(false);

/** Where this node listens. */
export const listenAddress: z.ZodType<Address> = addressKind(true);

/** A list, or the text of one: values with commas or white space between them. */
export function listed(written: unknown): unknown {
  return typeof written === 'string' ? written.split(/[\s,]+/).filter((each) => each !== '') : written;
}

/** Several addresses to connect to. */
export const addresses: z.ZodType<readonly Address[]> = withForm(
  'list',
  z.preprocess(
    listed,
    z.array(
      address.refine(({ port }) => port > 0, 'expected a port from 1 to 65535'),
      { error: 'expected host:port, one or more, separated by commas' },
    ),
  ),
);

const originsExpected =
  'expected https://host or http://host:port, in lower case and without a path; several are separated by commas';

function originsLike(isValid: (written: string) => boolean, expected: string): z.ZodType<readonly string[]> {
  const each = z.string().refine(isValid, { error: expected });
  return withForm('list', z.preprocess(listed, z.array(each, { error: expected })));
}

/** Origins of web pages, each `scheme://host` or with a port. */
export const origins: z.ZodType<readonly string[]> = originsLike(isOrigin, originsExpected);

/** The origin of an app or a browser extension, such as `capacitor://localhost`. */
const appOrigin = /^(?!https?:)[a-z][a-z\d+.-]*:\/\/[\w.-]+(:\d+)?$/;

/** Origins of web pages and apps, or `*` for all. */
export const originsOrAll: z.ZodType<readonly string[]> = originsLike(
  (written) => written === '*' || isOrigin(written) || appOrigin.test(written),
  `${originsExpected}; * stands for all`,
);

/** A file, or a URL that is fetched: HTTPS, or HTTP on this machine. */
export const secureUrlOrPath: z.ZodType<string> = withForm(
  'path',
  z.string().refine((written) => (/^\s*https?:|:\/\//i.test(written) ? isSecureUrl(written) : written !== ''), {
    error: 'expected a URL that begins with https://, or the path of a file',
  }),
);

/** `s3://bucket` or `s3://bucket/prefix`. */
export const bucketUrl: z.ZodType<string> = withForm(
  'url',
  z.string({ error: 'expected s3://BUCKET or s3://BUCKET/PREFIX' }).transform((written, context): string => {
    try {
      return parseBucketAddress(written).url;
    } catch (error) {
      const { url, message } = error as BucketError;
      const problem = message.slice(`${url}: `.length);
      const expected = problem.startsWith('expected ') ? problem : `expected another bucket (${problem})`;
      context.issues.push({ code: 'custom', message: expected, input: written });
      return z.NEVER;
    }
  }),
);

/** Where the keys for a bucket come from. */
export const credentialSource: z.ZodType<'environment' | 'aws'> = withForm('secret', choice(['environment', 'aws']));

/** S3 wants the capitals that `choice` removes. */
export const encryption: z.ZodType<'AES256' | 'aws:kms'> = choice(['aes256', 'aws:kms']).transform((name) =>
  name === 'aes256' ? 'AES256' : name,
);

/** The address of an HTTP server. */
export const endpoint: z.ZodType<string> = withForm(
  'url',
  z.custom<string>(
    (written) => typeof written === 'string' && /^https?:\/\/[^@?#\s]+$/.test(written) && URL.canParse(written),
    'expected https://HOST or http://HOST:PORT, without a user, password or query',
  ),
);

function isSecureUrl(written: string): boolean {
  if (!URL.canParse(written)) return false;
  const { protocol, hostname } = new URL(written);
  return protocol === 'https:' || (protocol === 'http:' && isLoopback(hostname.replace(/^\[|\]$/g, '')));
}

function isOrigin(written: string): boolean {
  // The page's content security policy contains it, where other characters would have a meaning.
  return /^https?:\/\/[\w.:[\]-]+$/.test(written) && URL.canParse(written) && new URL(written).origin === written;
}

function fromNumeral(written: unknown): unknown {
  return typeof written === 'string' && /^\s*\d+\s*$/.test(written) ? Number(written) : written;
}

function trimmed(written: unknown): unknown {
  return typeof written === 'string' ? written.trim() : written;
}

function lowerCase(written: unknown): unknown {
  return typeof written === 'string' ? written.trim().toLowerCase() : written;
}
