import { ApiError, type logV1, type Partitioning } from '@commitlog/api/client';
import { batchBytesMaxDefault } from '@commitlog/record';
import { isPassing } from '../failures.js';
import { LeaderSearch } from './leader-search.js';

/** A server of the cluster. */
export interface ClusterServer {
  readonly id: string;
  /** `host:port`. */
  readonly address: string;
  readonly isLeader: boolean;
}

/** The cluster as this client knows it. */
export interface Cluster {
  /** The highest term that a server has reported; 0 before the first response. */
  readonly term: number;
  readonly servers: readonly ClusterServer[];
}

/** Response of a server to `GetServers`. */
export interface ClusterAnswer {
  readonly term: number;
  readonly servers: readonly ClusterServer[];
  /** The largest batch that the cluster accepts, in bytes. Default: 1 MiB. */
  readonly batchBytesMax?: number | undefined;
  /** Whether the cluster stores compressed batches. Default: false. */
  readonly acceptsLz4?: boolean | undefined;
}

export function answerOf({ term, servers, batchBytesMax, acceptsLz4 }: logV1.GetServersResponse): ClusterAnswer {
  return {
    ...{ term: Number(term), batchBytesMax, acceptsLz4 },
    servers: servers.map(({ id, rpcAddr, isLeader }) => ({ id, address: rpcAddr, isLeader })),
  };
}

export function hasLeader({ servers }: Pick<ClusterAnswer, 'servers'>): boolean {
  return servers.some(({ isLeader }) => isLeader);
}

export interface DirectoryComponents {
  /**
   * Asks a server, a different one each time if possible.
   *
   * @param minLeaderTerm the server answers only when there is a leader of this term or a later one,
   * or after a while
   */
  readonly ask: (minLeaderTerm?: number) => Promise<ClusterAnswer>;
  /** Waits before servers that know no leader are asked again. */
  readonly pause: () => Promise<void>;
  /**
   * Number of servers asked at the same time, so that a paused server does not delay the answer.
   * Default: 3.
   */
  readonly askedMax?: number;
  /** Whether there is a connection to a server. Only for a log that can be created again. */
  readonly isConnected?: (address: string) => boolean;
}

/**
 * The servers and the leader, as reported by the servers. Of two responses, the one with the higher
 * term counts. A term has at most one leader, so a former leader cannot replace a current one that
 * the client can reach.
 */
export class Directory implements Cluster {
  /** If the log was opened as a partition: how the client has last learned to divide records. */
  partitioning: Partitioning | undefined;
  readonly #with: DirectoryComponents;
  readonly #seeds: readonly string[];
  readonly #search: LeaderSearch;
  readonly #listeners = new Set<() => void>();
  readonly #readyListeners = new Set<() => void>();
  readonly #connectedListeners = new Set<(added: ReadonlySet<string>) => void>();
  readonly #lostListeners = new Set<(lost: ReadonlySet<string>) => void>();
  #term = 0;
  /** The last term in which a leader was known. */
  #leaderTerm = 0;
  #servers: readonly ClusterServer[] = [];
  /** Addresses of the servers that may store other logs. */
  #others: readonly string[] = [];
  #connected: ReadonlySet<string> = new Set();
  #batchBytesMax = batchBytesMaxDefault;
  #acceptsLz4 = false;
  /** Number of hints that have changed the leader. */
  #hints = 0;
  #refreshing: Promise<boolean> | undefined;
  /** The last error of a server that was asked. */
  trouble: unknown;
  /** Id of the server that coordinates the consumer groups, if known. */
  coordinatorId: string | undefined;

  constructor(seeds: readonly string[], components: DirectoryComponents) {
    this.#seeds = seeds;
    this.#with = components;
    this.#search = new LeaderSearch({ known: this, ask: (term) => this.#askForLeader(term), pause: components.pause });
  }

  get term(): number {
    return this.#term;
  }

  get servers(): readonly ClusterServer[] {
    return this.#servers;
  }

  /**
   * Why the servers refuse to answer, for example because the log does not exist. `undefined` after
   * any answer, and for errors that may pass.
   */
  get refusal(): ApiError | undefined {
    const { trouble } = this;
    const isRefused = this.#servers.length === 0 && trouble instanceof ApiError && !isPassing(trouble);
    return isRefused ? trouble : undefined;
  }

  /** The largest batch that the cluster accepts, in bytes. */
  get batchBytesMax(): number {
    return this.#batchBytesMax;
  }

  /** Whether the cluster stores compressed batches. */
  get acceptsLz4(): boolean {
    return this.#acceptsLz4;
  }

  /** Address of the leader, if known. */
  get leader(): string | undefined {
    return this.#servers.find(({ isLeader }) => isLeader)?.address;
  }

  /** Address of the server that coordinates the consumer groups, if known. */
  get coordinator(): string | undefined {
    return this.#servers.find(({ id }) => id === this.coordinatorId)?.address;
  }

  /** All known addresses: those that servers reported, and those from the settings. */
  get addresses(): readonly string[] {
    return [...new Set([...this.#servers.map(({ address }) => address), ...this.#others, ...this.#seeds])];
  }

  /** Addresses of the servers to which there is a connection. */
  get connected(): ReadonlySet<string> {
    return this.#connected;
  }

  /** Called with all servers to which there is a connection, when they may have changed. */
  connectedTo(addresses: ReadonlySet<string>): void {
    const added = new Set([...addresses].filter((address) => !this.#connected.has(address)));
    const lost = new Set([...this.#connected].filter((address) => !addresses.has(address)));
    this.#connected = addresses;
    if (lost.size > 0) for (const listener of [...this.#lostListeners]) listener(lost);
    if (added.size > 0) for (const listener of [...this.#connectedListeners]) listener(added);
  }

  /** Calls `listener` with the servers to which connections were opened. */
  onConnected(listener: (added: ReadonlySet<string>) => void): void {
    this.#connectedListeners.add(listener);
  }

  /** Calls `listener` with the servers whose connections have ended. */
  onLost(listener: (lost: ReadonlySet<string>) => void): void {
    this.#lostListeners.add(listener);
  }

  /** Sets the addresses of all servers of the cluster, any of which may store other logs. */
  setClusterServers(addresses: readonly string[]): void {
    const known = new Set(this.addresses);
    this.#others = addresses;
    if (addresses.every((address) => known.has(address))) return;
    for (const listener of [...this.#listeners]) listener();
  }

  /**
   * Calls `listener` when the servers or the leader have changed. Returns a function that
   * unsubscribes.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Calls `listener` when a request to the leader is worth an immediate attempt: a leader was
   * elected, or the connection to it was opened. Returns a function that unsubscribes.
   */
  onLeaderReady(listener: () => void): () => void {
    this.#readyListeners.add(listener);
    return () => this.#readyListeners.delete(listener);
  }

  /** There is a connection to the leader again. */
  leaderConnected(): void {
    for (const listener of [...this.#readyListeners]) listener();
  }

  /** The leader may be gone. Learns of the next one as soon as it is elected. Never throws. */
  seekLeader(): Promise<void> {
    return this.#search.run();
  }

  /** Ends the search for a leader after its current round, and prevents further searches. */
  stopSeeking(): void {
    this.#search.stop();
  }

  /**
   * Asks for the servers of the cluster. Concurrent calls share one refresh. Never throws.
   *
   * @returns whether a server responded, once a leader is known or all requests are finished
   */
  refresh(): Promise<boolean> {
    // A channel without a connection requests a refresh during the call. Set `#refreshing` first,
    // so that it joins this one.
    this.#refreshing ??= Promise.resolve()
      .then(() => this.#refresh())
      .finally(() => {
        this.#refreshing = undefined;
      });
    return this.#refreshing;
  }

  /**
   * A server named another leader. The hint counts for the current term; a response with a higher
   * term replaces it.
   */
  hinted(leader: { readonly id: string; readonly address: string }): void {
    if (this.leader === leader.address) return;
    this.#hints += 1;
    const others = this.#servers.filter(({ id }) => id !== leader.id).map((server) => ({ ...server, isLeader: false }));
    this.#change(this.#term, [...others, { ...leader, isLeader: true }]);
  }

  /** One response with a leader is enough: a server that is gone would never respond. */
  async #askForLeader(minLeaderTerm: number): Promise<'led' | 'leaderless' | 'silent'> {
    let isLed = false;
    const isAnswered = await this.#askSome((answer) => {
      isLed ||= hasLeader(answer);
      return isLed;
    }, minLeaderTerm);
    if (!isAnswered) return 'silent';
    return isLed ? 'led' : 'leaderless';
  }

  #refresh(): Promise<boolean> {
    return this.#askSome((answer) => this.leader !== undefined && answer.term >= this.#term);
  }

  /**
   * Asks several servers.
   *
   * @returns whether a server responded, once a response is enough or all requests are finished
   */
  async #askSome(isEnough: (answer: ClusterAnswer) => boolean, minLeaderTerm?: number): Promise<boolean> {
    const asked = Math.min(this.#with.askedMax ?? 3, this.addresses.length);
    const hints = this.#hints;
    return await new Promise((resolve) => {
      let open = asked;
      let isAnswered = false;
      const settled = (): void => {
        open -= 1;
        if (open === 0) resolve(isAnswered);
      };
      const failed = (error: unknown): void => {
        this.trouble = error;
        settled();
      };
      for (let at = 0; at < asked; at += 1) {
        this.#with.ask(minLeaderTerm).then((answer) => {
          isAnswered = true;
          // A hint that came after the question is newer than a response of the same term.
          const isOutdated = hints !== this.#hints && answer.term === this.#term;
          this.update(isOutdated ? { ...answer, servers: this.#servers } : answer);
          if (isEnough(answer)) resolve(true);
          settled();
        }, failed);
      }
    });
  }

  /** Applies a response that is newer than the known state, or completes it for the same term. */
  update({ term, servers, batchBytesMax = batchBytesMaxDefault, acceptsLz4 = false }: ClusterAnswer): void {
    if (servers.length === 0 || (term < this.#term && !this.#hasOnlyReachableLeader(servers))) return;
    this.#batchBytesMax = batchBytesMax;
    this.#acceptsLz4 = acceptsLz4;
    if (term === this.#term && !hasLeader({ servers }) && this.leader !== undefined) return;
    this.#change(term, servers);
  }

  /**
   * A new log with the same name may have a lower term. If the response is merely outdated, its
   * leader refuses or forwards the appends, and the next response with a higher term replaces it.
   */
  #hasOnlyReachableLeader(servers: readonly ClusterServer[]): boolean {
    const isReachableLeader = ({ isLeader, address }: ClusterServer): boolean =>
      isLeader && this.#with.isConnected?.(address) === true;
    return servers.some(isReachableLeader) && !this.#servers.some(isReachableLeader);
  }

  #change(term: number, servers: readonly ClusterServer[]): void {
    this.#term = term;
    if (!isSame(servers, this.#servers)) {
      this.#servers = servers;
      for (const listener of [...this.#listeners]) listener();
    }
    if (this.leader === undefined || term === this.#leaderTerm) return;
    this.#leaderTerm = term;
    this.leaderConnected();
  }
}

function isSame(one: readonly ClusterServer[], other: readonly ClusterServer[]): boolean {
  const sorted = (servers: readonly ClusterServer[]) =>
    servers.map(({ id, address, isLeader }) => `${id} ${address} ${isLeader}`).sort();
  const others = sorted(other);
  return one.length === others.length && sorted(one).every((server, at) => server === others[at]);
}
