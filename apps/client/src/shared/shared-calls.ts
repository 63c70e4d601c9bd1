import { ApiError, type logV1, type manyLogsV1, type ServiceClient } from '@commitlog/api/client';
import { type Clock, untilAborted } from '@commitlog/runtime';
import { serverKey } from '../cluster/balancer.js';
import type { Directory } from '../cluster/directory.js';
import { AppendCall } from './append-call.js';
import { ReadCall } from './read-call.js';

type LogClient = ServiceClient<typeof logV1.LogDefinition>;
/** What is known about the servers of one log. */
type LogServers = Pick<Directory, 'leader' | 'servers' | 'term' | 'refresh'>;

export interface SharedCallsComponents {
  /** Has a call for each stream. */
  readonly log: LogClient;
  readonly manyLogs: ServiceClient<typeof manyLogsV1.ManyLogsDefinition>;
  /** The servers of the cluster. Each answers for every log. */
  readonly cluster: Pick<Directory, 'connected' | 'onConnected'>;
  readonly clock: Clock;
}

/**
 * Number of logs that can be read at the same time: if each read needs a stream of its own, and if
 * all share one. A server allows 128 streams per connection, and 10,000 reads on each.
 */
const readsMax = { alone: 64, shared: 8192 };

/** Timeout of a call that opens a producer, unless the caller sets one, in ms. */
const openMsDefault = 10_000;

/**
 * The appends and reads of a client's logs: one call of each kind per server, for all logs
 * together. A server allows 128 calls per connection, and a client may use thousands of logs.
 */
export class SharedCalls {
  readonly #with: SharedCallsComponents;
  /** By the server's address; empty for any server. */
  readonly #appends = new Map<string, AppendCall>();
  readonly #reads = new Map<string, ReadCall>();
  /** Servers of an earlier release, which do not know the shared calls. */
  readonly #old = new Set<string>();
  /** Whether a server has answered a shared read. */
  #hasRead = false;
  #turn = 0;

  constructor(components: SharedCallsComponents) {
    this.#with = components;
    // They may have been upgraded meanwhile.
    components.cluster.onConnected((added) => {
      for (const server of added) this.#old.delete(server);
    });
  }

  /** Number of logs that can be read at the same time. */
  get readsMax(): number {
    const isShared = [...this.#with.cluster.connected].some((server) => !this.#old.has(server));
    return this.#hasRead && isShared ? readsMax.shared : readsMax.alone;
  }

  /** A client for one log, whose appends and reads use the shared calls. */
  clientOf(servers: LogServers): LogClient {
    const { log } = this.#with;
    return {
      ...log,
      append: (settings) => {
        const server = this.#appenderOf(servers);
        const openAlone = () => log.append({ ...settings, ...to(server) });
        return this.#old.has(server) ? openAlone() : this.#appendsTo(server).open(openAlone, settings?.signal);
      },
      openProducer: (request, settings) => this.#openProducer(servers, request, settings),
      read: (request, settings) => {
        const cancelled = new AbortController();
        const { signal = cancelled.signal, metadata } = settings ?? {};
        const either = AbortSignal.any([signal, cancelled.signal]);
        const responses = this.#read(servers, request, either, metadata?.[serverKey]);
        return { [Symbol.asyncIterator]: () => responses, cancel: () => cancelled.abort() };
      },
    };
  }

  async #openProducer(
    servers: LogServers,
    request: logV1.OpenProducerRequest,
    { timeoutMs = openMsDefault, signal }: NonNullable<Parameters<LogClient['openProducer']>[1]> = {},
  ): Promise<logV1.OpenProducerResponse> {
    // Before the first append, the servers choose the leader. The first of two lookups may have
    // begun for a read.
    for (let asked = 0; servers.leader === undefined && asked < 2; asked += 1) await servers.refresh();
    const server = this.#appenderOf(servers);
    const ended = new AbortController();
    const timer = this.#with.clock.after(timeoutMs, () => ended.abort());
    const either = signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal]);
    try {
      if (either.aborted) throw new ApiError('CANCELLED', 'the call was cancelled');
      if (!this.#old.has(server)) return await this.#appendsTo(server).openProducer(request, either);
    } catch (error) {
      if (ended.signal.aborted) throw new ApiError('DEADLINE_EXCEEDED', `no response within ${timeoutMs} ms`);
      if (!isUnknownMethod(error)) throw error;
    } finally {
      timer.cancel();
    }
    return await this.#with.log.openProducer(request, { ...(signal && { signal }), timeoutMs, ...to(server) });
  }

  async *#read(
    servers: LogServers,
    request: logV1.ReadRequest,
    signal: AbortSignal,
    target: string | undefined,
  ): AsyncGenerator<logV1.ReadResponse, void, undefined> {
    // Every server passes on a read of a log that it does not store, which takes a call between the
    // servers. So look for the log first, also if it was empty the last time.
    if (servers.term === 0) await untilAborted(servers.refresh(), signal).catch(() => {});
    if (signal.aborted) throw new ApiError('CANCELLED', 'the read was cancelled');
    let server = target === undefined || this.#old.has(target) ? this.#readerOf(servers) : target;
    while (!this.#old.has(server)) {
      try {
        for await (const response of this.#readsFrom(server).read(request, signal)) {
          this.#hasRead = true;
          yield response;
        }
        return;
      } catch (error) {
        if (!isUnknownMethod(error)) throw error;
        // Another server may know shared reads.
        if (!this.#old.has(server)) break;
        server = this.#readerOf(servers);
      }
    }
    yield* this.#with.log.read(request, { signal, ...to(server) });
  }

  /** The leader. Without one, a server that finds it, or reports why there is none. */
  #appenderOf({ leader, servers }: LogServers): string {
    return leader ?? this.#next(this.#connected(servers.map(({ address }) => address)));
  }

  /**
   * A follower if there is a connection to one, otherwise the leader. Servers of an earlier release
   * come last, because each read needs a stream of its own there.
   */
  #readerOf({ leader, servers }: LogServers): string {
    const ready = this.#connected(servers.map(({ address }) => address));
    const isNew = (address: string): boolean => !this.#old.has(address);
    const choices = [ready.filter(isNew), [...this.#with.cluster.connected].filter(isNew), ready];
    const choice = choices.find(({ length }) => length > 0) ?? [];
    const followers = choice.filter((address) => address !== leader);
    return this.#next(followers.length > 0 ? followers : choice);
  }

  /** Those to which there is a connection; if there is none, all servers with a connection. */
  #connected(addresses: readonly string[]): readonly string[] {
    const { connected } = this.#with.cluster;
    const ready = addresses.filter((address) => connected.has(address));
    return ready.length > 0 ? ready : [...connected];
  }

  /** Picks the servers in turn. An empty string means any server. */
  #next(addresses: readonly string[]): string {
    this.#turn = (this.#turn + 1) % Number.MAX_SAFE_INTEGER;
    return addresses[this.#turn % addresses.length] ?? '';
  }

  #appendsTo(server: string): AppendCall {
    return this.#shared(this.#appends, server, (onOver) => {
      return new AppendCall(this.#with.manyLogs.appendMany(to(server)), onOver);
    });
  }

  #readsFrom(server: string): ReadCall {
    return this.#shared(this.#reads, server, (onOver) => {
      return new ReadCall(this.#with.manyLogs.readMany(to(server)), onOver);
    });
  }

  /** The open call to a server. Opens one if there is none. */
  #shared<Call>(calls: Map<string, Call>, server: string, open: (onOver: (error?: ApiError) => void) => Call): Call {
    const known = calls.get(server);
    if (known !== undefined) return known;
    const call: Call = open((error) => {
      if (calls.get(server) === call) calls.delete(server);
      if (server !== '' && isUnknownMethod(error)) this.#old.add(server);
    });
    calls.set(server, call);
    return call;
  }
}

/** Settings of a call that must reach a certain server. */
function to(server: string): { readonly metadata?: Readonly<Record<string, string>> } {
  return server === '' ? {} : { metadata: { [serverKey]: server } };
}

/** Whether the server is of an earlier release. */
function isUnknownMethod(error: unknown): boolean {
  return error instanceof ApiError && error.code === 'UNIMPLEMENTED';
}
