import type { Buffer } from 'node:buffer';
import { KafkaError } from '../errors.js';
import { apis } from '../generated/fields.js';
import type { WireRequests, WireResponses } from '../generated/types.js';
import { readStruct, writeStruct } from './interpreter.js';
import { Reader } from './reader.js';
import { Writer } from './writer.js';

export type ApiName = keyof WireRequests;

export interface RequestHeader<Name extends ApiName = ApiName> {
  readonly name: Name;
  readonly version: number;
  readonly correlationId: number;
}

export type DecodedRequest<Names extends ApiName = ApiName> = {
  [Name in Names]: RequestHeader<Name> & {
    readonly clientId: string;
    readonly body: WireRequests[Name];
    /** Number of its array elements. */
    readonly elements: number;
  };
}[Names];

export const apiNames: ReadonlyMap<number, ApiName> = new Map(
  Object.entries(apis).map(([name, { key }]) => [key, name as ApiName]),
);

/**
 * Decodes a request. Ignores bytes after its fields, which librdkafka sends. An ApiVersions request
 * of a newer version is read as version 0, because it needs an answer.
 *
 * @param frame without its length. Records are views of it
 * @throws KafkaError `UNSUPPORTED_VERSION` or `INVALID_REQUEST`
 */
export function decodeRequest(frame: Buffer, elementsMax: number): DecodedRequest {
  const reader = new Reader(frame, elementsMax);
  const [key, version, correlationId] = [reader.int(2), reader.int(2), reader.int(4)];
  const name = apiNames.get(key);
  if (name === undefined) throw unsupported(`the request with the key ${key}`);
  const { versions, flexibleFrom, request } = apis[name];
  const readAs = name === 'ApiVersions' && version > versions[1] ? 0 : version;
  if (readAs < versions[0] || readAs > versions[1]) throw unsupported(`version ${version} of ${name}`);
  const clientId = reader.string() ?? '';
  reader.isFlexible = readAs >= flexibleFrom;
  reader.skipTaggedFields();
  const body = readStruct(reader, request, readAs);
  return { name, version, correlationId, clientId, body, elements: reader.elements } as DecodedRequest;
}

/** The first topic of a Produce request; `undefined` if the beginning of its frame has none. */
export function firstTopicOf(head: Buffer): string | undefined {
  const reader = new Reader(head, Number.POSITIVE_INFINITY);
  try {
    const [, version] = [reader.int(2), reader.int(2), reader.int(4), reader.string()];
    reader.isFlexible = version >= apis.Produce.flexibleFrom;
    reader.skipTaggedFields();
    // The transactional id, acks and the timeout.
    if (version >= 3) reader.string();
    reader.int(2);
    reader.int(4);
    return (reader.arrayLength() > 0 && reader.string()) || undefined;
  } catch (error) {
    if (error instanceof KafkaError) return undefined;
    throw error;
  }
}

/** Returns the parts of a frame, with its length. Long byte arrays are not copied. */
export function encodeResponse<Name extends ApiName>(
  header: RequestHeader<Name>,
  body: WireResponses[Name],
): Uint8Array[] {
  const { flexibleFrom, response } = apis[header.name];
  const writer = new Writer(header.version >= flexibleFrom);
  writer.int(header.correlationId, 4);
  // Clients read this header before they know the server's versions (KIP-511).
  if (header.name !== 'ApiVersions') writer.noTaggedFields();
  writeStruct(writer, response, header.version, body);
  return writer.finish();
}

export function unsupported(what: string): KafkaError {
  return new KafkaError('UNSUPPORTED_VERSION', `${what} is not supported: send only requests that ApiVersions lists`);
}
