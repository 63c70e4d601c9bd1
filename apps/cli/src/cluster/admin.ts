import {
  ApiChannel,
  ApiError,
  adminV1,
  ChannelCredentials,
  ClientTls,
  logV1,
  pemFiles,
  type ServiceClient,
  type ServiceDefinition,
  TlsHandshakeError,
} from '@commitlog/api';
import { type Clock, sleep } from '@commitlog/runtime';
import type { Connection } from '../connection.js';
import type { Progress } from '../presentation/progress.js';
import { duration } from '../presentation/quantity.js';
import { unreadable } from '../small-file.js';

export type AdminClient = ServiceClient<typeof adminV1.AdminServiceDefinition>;

/** Interval at which servers that do not answer, or a cluster without a leader, are asked again. */
const askAgainMs = 100;

export interface AdminComponents {
  readonly clock: Clock;
  /** Tells the user which servers a command waits for. */
  readonly progress?: Progress;
}

export interface AdminSettings extends Connection {
  /**
   * Whether the requests are about one log. Servers are then found without the status of the
   * cluster, which needs the permission `admin` for `*`. Default: false.
   */
  readonly isForLog?: boolean;
}

/**
 * The admin service of a cluster. Requests go to any server or to the leader, and wait for a
 * cluster that is starting. All requests together take at most the connection's deadline.
 */
export class Admin {
  readonly #connection: AdminSettings;
  readonly #credentials: ChannelCredentials;
  readonly #clock: Clock;
  readonly #progress: Progress | undefined;
  readonly #deadlineAtMs: number;
  readonly #channels = new Map<string, ApiChannel>();

  private constructor(
    connection: AdminSettings,
    credentials: ChannelCredentials,
    { clock, progress }: AdminComponents,
  ) {
    this.#connection = connection;
    this.#credentials = credentials;
    this.#clock = clock;
    this.#progress = progress;
    this.#deadlineAtMs = clock.monotonicMs() + connection.deadlineMs;
  }

  /** @throws CommandError `unreadable-file`; TlsMaterialError */
  static async open(connection: AdminSettings, components: AdminComponents): Promise<Admin> {
    return new Admin(connection, await credentialsOf(connection), components);
  }

  /** The addresses that the user has given. */
  get servers(): readonly string[] {
    return this.#connection.servers;
  }

  /**
   * Asks the servers in turn until one answers. A silent server leaves time for the others.
   *
   * @throws ApiError `UNAVAILABLE` if no server answers within the deadline
   */
  anyone<T>(ask: (client: AdminClient, timeoutMs: number) => Promise<T>): Promise<T> {
    return this.#anyServer((server, timeoutMs) => ask(this.#client(server), timeoutMs), 0);
  }

  /** Like {@link anyone}, for another service. */
  anyoneWith<S extends ServiceDefinition, T>(
    definition: S,
    ask: (client: ServiceClient<S>, timeoutMs: number) => Promise<T>,
  ): Promise<T> {
    return this.#anyServer((server, timeoutMs) => ask(this.serviceAt(server, definition), timeoutMs), 0);
  }

  /**
   * Like {@link anyone}, but prefers a server that knows a leader. A server that was removed from
   * the cluster still answers, with an outdated view.
   */
  informed<T>(ask: (client: AdminClient, timeoutMs: number) => Promise<T>): Promise<T> {
    return this.#informedServer((server, timeoutMs) => ask(this.#client(server), timeoutMs));
  }

  /** Another service of the server that {@link informed} would ask. Its calls have no deadline. */
  service<S extends ServiceDefinition>(definition: S): Promise<ServiceClient<S>> {
    return this.#informedServer(async (server) => this.serviceAt(server, definition));
  }

  /** Another service of one server. Its calls have no deadline. */
  serviceAt<S extends ServiceDefinition>(server: string, definition: S): ServiceClient<S> {
    return this.#channel(server).client(definition);
  }

  async #informedServer<T>(ask: (server: string, timeoutMs: number) => Promise<T>): Promise<T> {
    const { servers } = this.#connection;
    const [answering, { leaderId }] = await this.#anyServer(
      async (server, timeoutMs) => [servers.indexOf(server), await this.#leaderKnownTo(server, timeoutMs)] as const,
      0,
    );
    const others = leaderId === '' ? servers.slice(answering + 1) : [];
    const views = await Promise.all(others.map((server) => this.one(server)));
    const better = others.find((_, at) => views[at]?.leaderId);
    const first = better === undefined ? answering : servers.indexOf(better);
    return await this.#anyServer(ask, first, servers[first]);
  }

  /**
   * @param first index of the server that is asked first
   * @param answering a server that has just answered. If it is busy, each request takes seconds
   */
  async #anyServer<T>(
    ask: (server: string, timeoutMs: number) => Promise<T>,
    first: number,
    answering?: string,
  ): Promise<T> {
    const { servers: all, deadlineMs } = this.#connection;
    const servers = [...all.slice(first), ...all.slice(0, first)];
    const failures = new Map<string, ApiError>();
    for (;;) {
      for (const [at, server] of servers.entries()) {
        try {
          // First a small request: the answer to `ask` may take long.
          const isKnown = server === answering && failures.size === 0;
          if (!isKnown) await this.#leaderKnownTo(server, this.#timeLeftMs() / (servers.length - at));
          const answer = await ask(server, this.#timeLeftMs());
          this.#progress?.end();
          return answer;
        } catch (error) {
          // A node that is cut off, or has a full disk, may be the only one without a leader.
          if (!(error instanceof ApiError) || !(isNoAnswer(error) || error.code === 'NO_LEADER')) {
            this.#progress?.end();
            throw error;
          }
          // The last attempt may have had too little time to learn the reason again.
          if (error.code !== 'DEADLINE_EXCEEDED' || !failures.has(server)) failures.set(server, error);
        }
      }
      const leaderless = [...failures.values()].find(({ code }) => code === 'NO_LEADER');
      if (leaderless !== undefined) {
        this.#progress?.end();
        throw leaderless;
      }
      const refusal = this.#tlsErrorOfAll();
      if (refusal !== undefined) {
        const message = `cannot connect to ${servers[0]}: ${refusal.message}`;
        throw new ApiError('UNAVAILABLE', message, { cause: refusal });
      }
      this.#progress?.show(() => `waiting for ${servers.join(', ')}`);
      if (await this.#isTooLate()) {
        this.#progress?.end();
        const reasons = [...failures].map(([server, error]) => `${server}: ${error.message}`);
        const last = [...failures.values()].at(-1)!;
        const message = `no server answered within ${duration(deadlineMs)}. ${reasons.join('; ')}`;
        throw new ApiError('UNAVAILABLE', message, { cause: last });
      }
    }
  }

  /**
   * Asks one server for its view; `undefined` when it does not answer in time. Leaves time for
   * other calls.
   */
  one(server: string): Promise<adminV1.GetClusterStatusResponse | undefined> {
    return this.through(this.#client(server));
  }

  /** Asks all servers at once, as {@link one} does. The map gets each view when it arrives. */
  earlyViews(): ReadonlyMap<string, adminV1.GetClusterStatusResponse | undefined> {
    const views = new Map<string, adminV1.GetClusterStatusResponse | undefined>();
    for (const server of this.#connection.servers) void this.one(server).then((view) => views.set(server, view));
    return views;
  }

  /** Like {@link one}. With `nodeId`, the server passes the question on to that node. */
  async through(client: AdminClient, nodeId?: string): Promise<adminV1.GetClusterStatusResponse | undefined> {
    try {
      return await client.getClusterStatus({ nodeId }, { timeoutMs: this.#timeLeftMs() / 2 });
    } catch (error) {
      if (error instanceof ApiError) return undefined;
      throw error;
    }
  }

  /**
   * Asks the leader, which any server can name. Waits for an election, also if the known leader
   * does not answer.
   *
   * @throws ApiError `NO_LEADER` when there is none within the deadline
   */
  async leader<T>(ask: (client: AdminClient, timeoutMs: number) => Promise<T>): Promise<T> {
    const noLeader = (reason: string): ApiError =>
      new ApiError('NO_LEADER', `${reason} for ${this.#connection.deadlineMs} ms`);
    let why: string | undefined;
    for (let attempt = 0; ; attempt += 1) {
      // A server that was removed from the cluster answers, but does not learn of new leaders.
      const first = attempt % this.#connection.servers.length;
      const status = this.#anyServer((server, timeoutMs) => this.#leaderKnownTo(server, timeoutMs), first);
      const { leaderId, leaderAddress } = await status.catch((error: unknown) => {
        // The last attempt may have had no time for an answer.
        const isLate = why !== undefined && error instanceof ApiError && isNoAnswer(error);
        throw isLate ? noLeader(why!) : error;
      });
      why = 'the cluster had no leader';
      if (leaderAddress !== '') {
        const client = this.#client(leaderAddress);
        // First a request without effects, which can be repeated if another node becomes the
        // leader.
        const silence = await silenceOf(this.#leaderKnownTo(leaderAddress, this.#timeLeftMs() / 2));
        if (silence === undefined) {
          try {
            return await ask(client, this.#timeLeftMs());
          } catch (error) {
            if (!(error instanceof ApiError) || !['NOT_LEADER', 'NO_LEADER'].includes(error.code)) throw error;
          }
        } else
          why = `the leader, ${leaderId} at ${leaderAddress}, does not answer (${silence.message}), and there was no other`;
      }
      if (await this.#isTooLate()) throw noLeader(why);
    }
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    if (this.#credentials instanceof ClientTls) this.#credentials.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** The id and address of the leader. Both are empty if the server knows none. */
  async #leaderKnownTo(server: string, timeoutMs: number): Promise<{ leaderId: string; leaderAddress: string }> {
    if (!this.#connection.isForLog) return await this.#client(server).getClusterStatus({}, { timeoutMs });
    const { servers } = await this.#channel(server).client(logV1.LogDefinition).getServers({}, { timeoutMs });
    const leader = servers.find(({ isLeader }) => isLeader);
    return { leaderId: leader?.id ?? '', leaderAddress: leader?.rpcAddr ?? '' };
  }

  #client(target: string): AdminClient {
    return this.#channel(target).client(adminV1.AdminServiceDefinition);
  }

  #channel(target: string): ApiChannel {
    return this.#channels.getOrInsertComputed(
      target,
      () => new ApiChannel({ target }, { credentials: this.#credentials }),
    );
  }

  /** The error of the first server, if the TLS settings fit none of the servers. */
  #tlsErrorOfAll(): TlsHandshakeError | undefined {
    const errors = this.#connection.servers.map((server) => {
      const attempts = [...(this.#channels.get(server)?.connectionErrors.values() ?? [])];
      // A name may have several addresses, and the server may listen on only one of them.
      return attempts.find((error) => error instanceof TlsHandshakeError);
    });
    return errors.includes(undefined) ? undefined : errors[0];
  }

  /** Waits before the next attempt. Returns whether there is no time for one. */
  async #isTooLate(): Promise<boolean> {
    if (this.#clock.monotonicMs() + askAgainMs >= this.#deadlineAtMs) return true;
    await sleep(askAgainMs, this.#clock);
    return false;
  }

  #timeLeftMs(): number {
    return Math.max(this.#deadlineAtMs - this.#clock.monotonicMs(), 1);
  }
}

/** Whether another server may know more. */
function isNoAnswer({ code }: ApiError): boolean {
  return code === 'UNAVAILABLE' || code === 'STOPPING' || code === 'NODE_FAILED' || code === 'DEADLINE_EXCEEDED';
}

/** Why a server does not answer; nothing if it does. */
async function silenceOf(answer: Promise<unknown>): Promise<ApiError | undefined> {
  try {
    await answer;
    return undefined;
  } catch (error) {
    if (error instanceof ApiError && isNoAnswer(error)) return error;
    throw error;
  }
}

async function credentialsOf({ tls }: Connection): Promise<ChannelCredentials> {
  if (tls === undefined) return ChannelCredentials.createInsecure();
  try {
    // A command ends before its certificates change.
    return await ClientTls.open(pemFiles(tls), { reloadMs: 0 });
  } catch (error) {
    throw unreadable(error, (error as { path?: string }).path ?? 'a file of --tls-ca, --tls-cert or --tls-key');
  }
}
