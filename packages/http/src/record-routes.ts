import type { FastifyReply, FastifyRequest } from 'fastify';
import { admit, storeRefusalOf } from './admission.js';
import { StreamError } from './errors.js';
import { beginEvents, eventsMsDefault } from './event-stream.js';
import { HttpError } from './http-error.js';
import { LiveReads } from './live-reads.js';
import { refusedSuffix } from './offset.js';
import { RecordEvents } from './record-events.js';
import type { RecordStore, RecordsStart } from './record-store.js';
import { lastEventIdOf, nameOf, parameterBytesOf, requireNotLoadedAsCode } from './requests.js';
import { contentHeaders } from './responses.js';
import type { GatewayComponents, GatewaySettings } from './settings.js';

type RecordRoutesComponents = Pick<GatewayComponents, 'authorize' | 'clock' | 'onFailure' | 'throttle'> & {
  readonly records: RecordStore;
};

/** Answers the requests for records with their keys, which are not part of Durable Streams. */
export class RecordRoutes {
  readonly #with: RecordRoutesComponents;
  readonly #eventsMs: number;
  readonly #liveReads: LiveReads;
  #isStopped = false;

  constructor({ eventsMs = eventsMsDefault }: GatewaySettings, components: RecordRoutesComponents) {
    this.#with = components;
    this.#eventsMs = eventsMs;
    this.#liveReads = new LiveReads(components.clock);
  }

  /** Ends all live reads. */
  stop(): void {
    this.#isStopped = true;
    this.#liveReads.stop();
  }

  async sendValue(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const { caller } = await admit(reply, request.headers, new AbortController(), this.#with);
    requireNotLoadedAsCode(request.headers);
    const name = nameOf(request, ['key']);
    const key = parameterBytesOf(request, 'key');
    if (key === undefined) throw new HttpError(400, 'the key is missing: add ?key=<key> after the name of the log');
    const found = await this.#with.records.findValue(name, key, caller).catch((error: unknown) => {
      throw refusalOf(error, caller.signal);
    });
    if (found === undefined)
      throw new HttpError(404, `"${name}" has no value for this key`, { 'record-missing': 'true' });
    await this.#with.throttle?.('consume', caller).pass(found.value.length);
    const place = { 'record-partition': found.log, 'record-offset': String(found.offset) };
    return reply.headers({ ...contentHeaders(found), ...place, 'cache-control': 'no-store' }).send(found.value);
  }

  async sendEvents(request: FastifyRequest, reply: FastifyReply): Promise<void> {
    const { records, clock, onFailure } = this.#with;
    const ended = new AbortController();
    const { caller, visitor } = await admit(reply, withToken(request), ended, this.#with);
    const settings = { eventsMs: this.#eventsMs, expiresAtMs: visitor.expiresAtMs ?? Number.POSITIVE_INFINITY };
    const name = nameOf(request, ['offset', 'access_token']);
    const throttle = this.#with.throttle?.('consume', caller);
    let events: RecordEvents | undefined;
    try {
      for await (const page of records.follow(name, startOf(request), caller)) {
        const bytes = page.records.reduce((sum, { key, value }) => sum + (key?.length ?? 0) + (value?.length ?? 0), 0);
        if (bytes > 0) await throttle?.pass(bytes);
        ended.signal.throwIfAborted();
        events ??= new RecordEvents(settings, { response: beginEvents(reply, () => this.#isStopped), ended, clock });
        const sent = events.send(page);
        // After the first event, because this ends the response if the gateway has stopped.
        this.#liveReads.add(events);
        await sent;
      }
    } catch (error) {
      if (events === undefined) throw refusalOf(error, ended.signal);
      // The client continues where it was, and its next request gets the error.
      if (error instanceof StreamError) events.end(error.code === 'forbidden' ? error.message : undefined);
      else if (!ended.signal.aborted) onFailure?.(error);
    } finally {
      events?.end();
      if (events !== undefined) this.#liveReads.delete(events);
    }
  }
}

/** An `EventSource` cannot send headers, so its token is in the URL (RFC 6750, section 2.3). */
function withToken({ headers, query }: FastifyRequest): FastifyRequest['headers'] {
  const { access_token: token } = query as Record<string, unknown>;
  return typeof token === 'string' ? { authorization: `Bearer ${token}`, ...headers } : headers;
}

function startOf(request: FastifyRequest): RecordsStart {
  const { offset = '-1' } = request.query as { readonly offset?: string };
  const after = lastEventIdOf(request) ?? (offset === '-1' || offset === 'now' ? undefined : offset);
  return { from: offset === 'now' ? 'end' : 'start', after: after?.replace(refusedSuffix, '') };
}

function refusalOf(error: unknown, gone: AbortSignal): unknown {
  const isExhausted = error instanceof StreamError && error.code === 'too-large';
  return storeRefusalOf(isExhausted ? new HttpError(422, error.message) : error, gone);
}
