import { type Clock, isError } from '@commitlog/runtime';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { StreamAction, Visitor } from './access.js';
import { type Admitted, admit, clientGone } from './admission.js';
import { isText } from './content-type.js';
import { StreamError } from './errors.js';
import { EventReader } from './event-reader.js';
import { beginEvents, eventsMsDefault } from './event-stream.js';
import { HttpError } from './http-error.js';
import { LiveReads } from './live-reads.js';
import { nextPage } from './long-poll.js';
import { nextCursor } from './offset.js';
import { appendByRoute, needsPartition, type Route, routeOf } from './partition-routing.js';
import { publicUrlOf } from './proxy-headers.js';
import type { RequestBodies } from './request-bodies.js';
import {
  appendOf,
  keyOf,
  newStream,
  type ReadRequest,
  readRequest,
  requireNotLoadedAsCode,
  streamPaths,
} from './requests.js';
import { appendResponse, pageResponse, type Response, stateHeaders } from './responses.js';
import type { GatewayComponents, GatewaySettings, Throttle } from './settings.js';
import {
  type Append,
  type AppendResult,
  firstOffsetOf,
  type Page,
  type Partitions,
  type StreamStore,
} from './stream-store.js';
import { Tails } from './tails.js';

/** A request with the client that sent it. */
interface Call extends Admitted {
  readonly name: string;
  /** For a POST to a log that is known to be partitioned. */
  route?: Route | undefined;
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
}

type StreamRoutesComponents = GatewayComponents & { readonly bodies: RequestBodies };

const partitionedNamesMax = 10_000;

/** Answers the requests of the protocol. */
export class StreamRoutes {
  readonly #store: StreamStore;
  readonly #clock: Clock;
  readonly #with: StreamRoutesComponents;
  readonly #settings: Required<Pick<GatewaySettings, 'readBytesMax' | 'longPollMs' | 'eventsMs'>>;
  readonly #liveReads: LiveReads;
  /** The names that had partitions at their last POST. */
  readonly #partitionedNames = new Set<string>();
  #routedPosts = 0;
  readonly #tails: Tails;
  /** By connection. */
  readonly #ofWrites: WeakMap<object, AbortController> = new WeakMap();
  #isStopped = false;
  readonly #nextCursor = (sent?: number) => nextCursor(sent, this.#clock.wallMs());

  constructor(settings: GatewaySettings, components: StreamRoutesComponents) {
    const { store, clock } = components;
    this.#store = store;
    this.#clock = clock;
    this.#with = components;
    const { readBytesMax = 1_048_576, longPollMs = 20_000, eventsMs = eventsMsDefault } = settings;
    this.#settings = { readBytesMax, longPollMs, eventsMs };
    this.#liveReads = new LiveReads(clock);
    this.#tails = new Tails(readBytesMax, { store, clock, cursor: this.#nextCursor });
  }

  /** How long a live read lasts at most. */
  get liveMsMax(): number {
    return Math.max(this.#settings.longPollMs, this.#settings.eventsMs);
  }

  /** Ends all live reads. */
  stop(): void {
    this.#isStopped = true;
    this.#liveReads.stop();
    this.#tails.stop();
  }

  async answer(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const call = await this.#admit(request, reply);
    let response: Response | undefined;
    try {
      response = await this.#respond(call);
    } catch (error) {
      const partitions = isMissing(error) && call.route === undefined ? await this.#knownPartitions(call) : undefined;
      if (partitions !== undefined) throw needsPartition(call.name, partitions);
      // A store may wrap the reason for which its work was cancelled.
      throw isError(error) && error.cause === clientGone ? clientGone : error;
    }
    if (response === undefined) return reply;
    const { status, headers, body } = response;
    return reply.code(status).headers(headers).send(body);
  }

  /** @throws HttpError if the client may not send such a request */
  async #admit(request: FastifyRequest, reply: FastifyReply): Promise<Call> {
    const { method, headers } = request;
    const { visitor, caller, atEnd } = await admit(reply, headers, this.#goneOf(request), this.#with);
    const { '*': name } = request.params as { '*': string };
    if (name === '') throw new HttpError(404, `the name of the stream is missing: use ${streamPaths[0]}<name>`);
    const call: Call = { name, request, reply, visitor, caller, atEnd };
    const hasKey = method === 'POST' && keyOf(headers) !== undefined;
    // Any other POST tries a plain stream first, which then needs no further lookup.
    if (hasKey || (method === 'POST' && this.#partitionedNames.has(name))) call.route = await this.#routeOf(call);
    if (!maySend(visitor, method, call.route?.partition ?? name)) await this.#admitToPartition(call, hasKey);
    if (name.startsWith('__ds/')) throw new HttpError(501, 'this server has no subscriptions: read the stream instead');
    return call;
  }

  /** The permission for a POST without a key may be that of the partitions. @throws HttpError */
  async #admitToPartition(call: Call, hasKey: boolean): Promise<void> {
    // A visitor without a permission gets its denial also while the catalog is unavailable.
    if (call.request.method === 'POST' && !hasKey) call.route ??= await this.#routeOf(call).catch(() => undefined);
    if (call.route === undefined || !call.visitor.may('produce', call.route.partition)) throw await this.#denial(call);
  }

  /** @returns `undefined` unless a partitioned log has the name */
  async #routeOf({ name, request: { headers }, caller }: Call): Promise<Route | undefined> {
    const partitions = await this.#store.partitionsOf?.(name, { isCurrent: true }, caller);
    if (partitions === undefined) {
      this.#partitionedNames.delete(name);
      return undefined;
    }
    if (this.#partitionedNames.size === partitionedNamesMax) this.#partitionedNames.clear();
    this.#partitionedNames.add(name);
    this.#routedPosts += 1;
    const producerId = headers['producer-id']?.toString();
    return routeOf(partitions, { key: keyOf(headers), producerId, number: this.#routedPosts });
  }

  /** Only a visitor that may use a partition learns that the log exists. */
  async #denial(call: Call): Promise<HttpError> {
    const { name, request, visitor } = call;
    const action = actions[request.method]!;
    const denial = unauthorized(denialText(visitor, action, name));
    if (request.method === 'POST')
      return new HttpError(401, `${denial.message}. A partitioned log needs it for "${name}/*"`, denial.headers);
    const partitions = await this.#knownPartitions(call);
    return partitions && maySend(visitor, request.method, partitions.first) ? needsPartition(name, partitions) : denial;
  }

  /** Only improves an error, so it never fails itself. */
  async #knownPartitions({ name, caller }: Call): Promise<Partitions | undefined> {
    return await this.#store.partitionsOf?.(name, { isCurrent: false }, caller).catch(() => undefined);
  }

  /**
   * Aborted when the client of a request has gone. A signal takes long to create, so the writes of
   * an HTTP/1 connection share one: their client goes by closing it.
   */
  #goneOf({ method, raw: { httpVersionMajor, socket } }: FastifyRequest): AbortController {
    if ((method !== 'POST' && method !== 'PUT') || httpVersionMajor !== 1) return new AbortController();
    return this.#ofWrites.getOrInsertComputed(socket, () => new AbortController());
  }

  async #respond(call: Call): Promise<Response | undefined> {
    const { name, caller } = call;
    switch (call.request.method) {
      case 'PUT':
        return await this.#create(call);
      case 'POST':
        return await this.#append(call);
      case 'DELETE':
        await this.#store.delete(name, caller);
        return { status: 204, headers: {} };
      case 'HEAD': {
        const headers = stateHeaders(await this.#store.describe(name, caller));
        return { status: 200, headers: { ...headers, 'cache-control': 'no-store' } };
      }
      default:
        return await this.#read(call);
    }
  }

  async #create(call: Call): Promise<Response> {
    const { name, request, visitor, caller } = call;
    const body = await this.#with.bodies.read(call.reply, call);
    requirePermission(visitor, 'admin', name);
    let wanted = newStream(request.headers, body);
    const { fork } = wanted;
    if (fork !== undefined) requirePermission(visitor, 'consume', fork.source);
    if (fork !== undefined && wanted.contentType === undefined && body.length > 0) {
      // The type decides how the body is cut into records.
      const { contentType } = await this.#store.describe(fork.source, caller);
      wanted = newStream({ ...request.headers, 'content-type': contentType }, body);
    }
    const { isNew, ...state } = await this.#store.create(name, wanted, caller);
    return {
      status: isNew ? 201 : 200,
      headers: isNew ? { location: publicUrlOf(request), ...stateHeaders(state) } : stateHeaders(state),
    };
  }

  async #append(call: Call): Promise<Response> {
    const { name, request, reply, visitor, caller } = call;
    const append = appendOf(request.headers, await this.#with.bodies.read(call.reply, call));
    const appendTo = (stream: string, routed: Append): Promise<AppendResult> => {
      // The policy may have changed during the upload, and a denial by the store would be a 403.
      requirePermission(visitor, 'produce', stream);
      if (stream !== name) reply.header('record-partition', stream);
      return this.#store.append(stream, routed, caller);
    };
    if (call.route === undefined) {
      try {
        return appendResponse(append, await appendTo(name, append));
      } catch (error) {
        if (isMissing(error)) call.route = await this.#routeOf(call);
        if (call.route === undefined) throw error;
        if (!visitor.may('produce', call.route.partition)) throw await this.#denial(call);
      }
    }
    return appendResponse(append, await appendByRoute(append, call.route, appendTo));
  }

  async #read(call: Call): Promise<Response | undefined> {
    const { name, request, caller } = call;
    requireNotLoadedAsCode(request.headers);
    const wanted = readRequest(request);
    const { readBytesMax: bytesMax } = this.#settings;
    const { streamId: id, lineage } = wanted;
    const after = wanted.live === 'sse' || wanted.from === 'end' || id !== undefined ? { id, lineage } : undefined;
    let page = await this.#store.read(name, { from: wanted.from, bytesMax, after }, caller);
    if (id !== undefined && id !== page.id) throw createdAgain(name);
    requireNoGap(wanted, page);
    if (wanted.isReconnect && page.isClosed && page.values.length === 0) {
      // This status stops an `EventSource`, which reconnects after each 200.
      return { status: 204, headers: pageResponse(page, 'end', false).headers };
    }
    const throttle = this.#with.throttle?.('consume', caller);
    if (wanted.live === 'sse') {
      // Otherwise a client that keeps reconnecting would never wait.
      await throttle?.pass(0);
      return this.#sendEvents(call, wanted, page, throttle);
    }
    if (wanted.live === 'long-poll' && isEmptyEnd(page)) {
      const from = page.next;
      page = await this.#poll(call, page);
      requireNoGap({ ...wanted, from }, page);
    }
    const response = pageResponse(page, wanted.from, this.#with.isPublic?.(name) === true);
    if (wanted.live !== undefined) {
      response.headers['stream-cursor'] = String(this.#nextCursor(wanted.cursor));
      if (page.values.length === 0) {
        return { status: 204, headers: { ...response.headers, 'cache-control': 'no-store' } };
      }
    }
    const { etag } = response.headers;
    const isKnown = etag !== undefined && request.headers['if-none-match']?.includes(etag) === true;
    if (isKnown) return { status: 304, headers: response.headers };
    if (page.values.length > 0) await throttle?.pass(page.values.reduce((sum, { length }) => sum + length, 0));
    return response;
  }

  /**
   * Waits for records after the end of a page.
   *
   * @throws HttpError 401 if the token expires, 404 if another stream has taken the name
   */
  async #poll({ name, visitor, caller }: Call, { id, next, lineage, isPrivate }: Page): Promise<Page> {
    const { readBytesMax: bytesMax, longPollMs } = this.#settings;
    const validMs = (visitor.expiresAtMs ?? Number.POSITIVE_INFINITY) - this.#clock.wallMs();
    const components = { tails: this.#tails, liveReads: this.#liveReads, clock: this.#clock };
    const start = { name, id, from: next, lineage, caller, isPrivate };
    const grown = await nextPage(start, Math.max(0, Math.min(longPollMs, validMs)), components);
    if (validMs <= longPollMs && (visitor.expiresAtMs ?? 0) <= this.#clock.wallMs())
      throw unauthorized('the token has expired: request a new one');
    requirePermission(visitor, 'consume', name);
    const after = lineage === undefined ? undefined : { id, lineage };
    // Without new records, the leader confirms that there are none.
    const page = grown?.page ?? (await this.#store.read(name, { from: next, bytesMax, after }, caller));
    if (page.id === id) return page;
    throw createdAgain(name);
  }

  #sendEvents(
    { name, reply, visitor, caller }: Call,
    { cursor }: ReadRequest,
    page: Page,
    throttle?: Throttle,
  ): undefined {
    caller.signal.throwIfAborted();
    if (!isText(page.contentType)) reply.header('stream-sse-data-encoding', 'base64');
    beginEvents(reply, () => this.#isStopped);
    const from = firstOffsetOf(page);
    const components = {
      store: this.#store,
      tails: this.#tails,
      liveReads: this.#liveReads,
      clock: this.#clock,
      nextCursor: this.#nextCursor,
      throttle,
    };
    new EventReader(this.#settings, components, { name, id: page.id, from, cursor, visitor, caller }, reply.raw).start(
      page,
    );
  }
}

const actions: Readonly<Record<string, StreamAction>> = {
  GET: 'consume',
  HEAD: 'consume',
  POST: 'produce',
  PUT: 'admin',
  DELETE: 'admin',
};

function maySend(visitor: Visitor, method: string, name: string): boolean {
  return (method === 'HEAD' && visitor.mayDescribe?.(name) === true) || visitor.may(actions[method]!, name);
}

/** Always 401: producers of the protocol take 403 for a newer epoch, and repeat the request. */
function requirePermission(visitor: Visitor, action: StreamAction, name: string): void {
  if (!visitor.may(action, name)) throw unauthorized(denialText(visitor, action, name));
}

/** A token's subject is often a backend that has more permissions than it gave to the token. */
function denialText(visitor: Visitor, action: StreamAction, name: string): string {
  const denial = `${visitor.subject} has no permission to ${action} "${name}"`;
  if (visitor.tokenLacks === undefined) return `${denial}: send a token that has it`;
  return visitor.tokenLacks(action, name)
    ? `the token of ${denial}: send a token that includes it`
    : `${denial}: allow it in the access policy`;
}

function unauthorized(message: string): HttpError {
  return new HttpError(401, message, { 'www-authenticate': 'Bearer' });
}

function isMissing(error: unknown): boolean {
  return error instanceof StreamError && error.code === 'not-found';
}

function isEmptyEnd({ values, isAtEnd, isClosed }: Page): boolean {
  return values.length === 0 && isAtEnd && !isClosed;
}

function createdAgain(name: string): HttpError {
  return new HttpError(
    404,
    `the stream "${name}" was deleted and created again, or restored: read the new one from offset=-1`,
  );
}

/** For offset 0, a store begins with its first record. @throws HttpError 410 if that is later */
function requireNoGap({ from, isFromStart }: ReadRequest, page: Page): void {
  if (from !== 0 || isFromStart || firstOffsetOf(page) === 0) return;
  throw new HttpError(410, 'the records at this offset were removed: read from offset=-1 for those that are left');
}
