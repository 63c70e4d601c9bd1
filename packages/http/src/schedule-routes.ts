import { Buffer, isUtf8 } from 'node:buffer';
import { bufferOf, mediaTypeOf } from '@commitlog/runtime';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { type Admitted, admit, storeRefusalOf } from './admission.js';
import { HttpError } from './http-error.js';
import { addBytes } from './record-events.js';
import type { RequestBodies } from './request-bodies.js';
import { nameOf, parameterBytesOf, requireNotLoadedAsCode } from './requests.js';
import { otherContentType } from './responses.js';
import type { PendingEntry, ScheduleStore } from './schedule-store.js';
import type { GatewayComponents } from './settings.js';

type ScheduleRoutesComponents = Pick<GatewayComponents, 'authorize' | 'throttle'> & {
  readonly schedules: ScheduleStore;
  readonly bodies: RequestBodies;
};

/** After `nameOf`, no parameter is repeated. */
type Query = Readonly<Record<string, string | undefined>>;

const limits = { default: 100, max: 4000 } as const;

/** Answers the requests for the schedules of logs, which are not part of Durable Streams. */
export class ScheduleRoutes {
  readonly #with: ScheduleRoutesComponents;

  constructor(components: ScheduleRoutesComponents) {
    this.#with = components;
  }

  async answer(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const admitted = await admit(reply, request.headers, new AbortController(), this.#with);
    try {
      const json = await this.#respond(reply, admitted);
      reply.headers({ 'cache-control': 'no-store', 'cross-origin-resource-policy': 'same-origin' });
      return reply.code(json === undefined ? 204 : 200).send(json);
    } catch (error) {
      throw storeRefusalOf(error, admitted.caller.signal);
    }
  }

  async #respond(reply: FastifyReply, admitted: Admitted): Promise<object | undefined> {
    const { request } = reply;
    if (request.method === 'GET') return await this.#list(request, admitted);
    if (request.method !== 'DELETE') return await this.#set(reply, admitted);
    const name = nameOf(request, ['id']);
    const id = idOf(request);
    if (id === undefined) throw missingId;
    await this.#with.throttle?.('produce', admitted.caller).pass(Buffer.byteLength(id));
    await this.#with.schedules.cancel(name, id, admitted.caller);
    return undefined;
  }

  async #set(reply: FastifyReply, admitted: Admitted): Promise<object> {
    const { schedules, bodies, throttle } = this.#with;
    const { request } = reply;
    const { caller } = admitted;
    const name = nameOf(request, ['id', 'after', 'at', 'cron', 'timeZone', 'key']);
    const { after, at, cron, timeZone } = request.query as Query;
    const [id, key] = [idOf(request), parameterBytesOf(request, 'key')];
    // Clients and proxies repeat a PUT, and each attempt would get another id.
    if (id === undefined && request.method === 'PUT') throw missingId;
    if (/:\d\d(\.\d+)? \d\d(:?\d\d)?$/.test(at ?? ''))
      throw new HttpError(400, 'the parameter at must be percent-encoded: write the "+" of its zone as %2B');
    // This also refuses a client without the permission before its body takes memory.
    const expectedType = await schedules.contentTypeOf(name, caller);
    const value = await bodies.read(reply, admitted);
    const sentType = request.headers['content-type'];
    if (value.length > 0 && mediaTypeOf(sentType ?? '') !== mediaTypeOf(expectedType))
      throw otherContentType(expectedType, sentType);
    // The body may be empty, and the rest of the entry is stored too.
    await throttle?.('produce', caller).pass(request.url.length);
    const stored = await schedules.set(name, { id, after, at, cron, timeZone, key, value }, caller);
    return { id: stored.id, due: new Date(stored.dueMs) };
  }

  async #list(request: FastifyRequest, { caller }: Admitted): Promise<object> {
    requireNotLoadedAsCode(request.headers);
    const name = nameOf(request, ['id', 'limit', 'page']);
    const { limit = `${limits.default}`, page: pageToken = '' } = request.query as Query;
    if (!/^[1-9]\d*$/.test(limit) || Number(limit) > limits.max)
      throw new HttpError(400, `the parameter limit must be a whole number from 1 to ${limits.max}`);
    const id = idOf(request);
    const page = await this.#with.schedules.list(name, { id, pageToken, pageSize: Number(limit) }, caller);
    const { entries, pending, problem, nextPageToken } = page;
    const bytes = entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    await this.#with.throttle?.('consume', caller).pass(bytes);
    if (id === undefined)
      return { pending, problem, entries: entries.map(entryJson), next: nextPageToken || undefined };
    if (entries[0] !== undefined) return { ...entryJson(entries[0]), problem };
    throw new HttpError(404, `"${name}" has no pending entry with this id`, { 'record-missing': 'true' });
  }
}

const missingId = new HttpError(400, 'the id of the entry is missing: add ?id=<id> after the name of the log');

/** @throws HttpError 400 */
function idOf(request: FastifyRequest): string | undefined {
  const bytes = parameterBytesOf(request, 'id');
  // `?id` has no bytes, but must not count as a request without an id.
  if (bytes === undefined && (request.query as Query).id === undefined) return undefined;
  if (bytes !== undefined && bytes.length > 0 && isUtf8(bytes)) return bytes.toString();
  throw new HttpError(400, 'the parameter id must be text in UTF-8, and not empty');
}

/** The fields have the same names as in `commitlog schedule list --output ndjson`. */
function entryJson({ id, dueMs, cron, timeZone, key, value, headers }: PendingEntry): object {
  const json: Record<string, unknown> = { id, due: new Date(dueMs), cron, timeZone };
  addBytes(json, 'key', bufferOf(key));
  if (headers.length > 0) {
    json.headers = headers.map((header) => {
      const each = { key: header.key };
      if (header.value !== undefined) addBytes(each, 'value', bufferOf(header.value));
      return each;
    });
  }
  addBytes(json, 'value', bufferOf(value));
  return json;
}
