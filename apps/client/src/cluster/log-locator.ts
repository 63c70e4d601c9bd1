import { ApiError, fromStatus, type logV1, type manyLogsV1, type ServiceClient } from '@commitlog/api/client';
import { type Clock, sleep, type Timer } from '@commitlog/runtime';
import { AnswerTime } from './answer-time.js';
import { serverKey } from './balancer.js';
import { answerOf, type ClusterAnswer, type Directory, hasLeader } from './directory.js';

export interface LogLocatorComponents {
  readonly log: Pick<ServiceClient<typeof logV1.LogDefinition>, 'getServers'>;
  readonly manyLogs: Pick<ServiceClient<typeof manyLogsV1.ManyLogsDefinition>, 'locateLogs'>;
  /** The servers of the cluster. */
  readonly cluster: Pick<Directory, 'connected' | 'setClusterServers'>;
  readonly clock: Clock;
  /** Runs a function after the current turn, including its promises. */
  readonly defer: (work: () => void) => void;
}

/** A log that is looked for. */
export interface Wanted {
  readonly log: string;
  /** Addresses of the servers that store it, as far as they are known. They know its leader. */
  readonly servers: readonly string[];
  /** Address of its last known leader. */
  readonly leader: string | undefined;
  /** Whether the client is about to append. */
  readonly isForAppend: boolean;
}

interface Asked extends Wanted {
  readonly resolve: (answer: ClusterAnswer) => void;
  readonly reject: (error: unknown) => void;
}

/** Logs that one server is asked about. */
interface Lookup {
  /** `undefined`: any server. */
  readonly server: string | undefined;
  readonly isForAppend: boolean;
  /** Whether the server may have to choose the servers of these logs first. */
  readonly mayPlace: boolean;
  readonly asked: Asked[];
}

type Answers = ReadonlyMap<string, ClusterAnswer | ApiError>;

/** Time in which logs join the next lookup while an earlier one is unanswered, in ms. */
const gatherMs = 5;
/** Maximum number of logs in a lookup. */
const logsMax = 1000;
/** Timeout of a lookup while the servers are quick, in ms. */
const askMs = 1000;
/** If a server takes longer, another one is asked, too: the first may be paused. In ms. */
const patienceMs = 250;
/**
 * Both times grow by this for each log that the server may have to place, in ms. A second server
 * would place the same logs, and the transactions of both would conflict.
 */
const placeMs = 20;
/** They grow by at most this, in ms. */
const placeMsMax = 3000;
/** Delay before the second lookup about a log without a leader, in ms. It doubles each time. */
const firstPauseMs = 100;
/** Time for which the servers are asked for the next leader, in ms. */
const seekMs = 1000;
/** Maximum number of calls that wait for the next leader of a log. Others use lookups. */
const waitingMax = 16;

/**
 * Finds the servers and the leaders of a client's logs. Logs that are looked for at about the same
 * time share a lookup, so that thousands of them need few calls.
 */
export class LogLocator {
  readonly #with: LogLocatorComponents;
  readonly #answerTime: AnswerTime;
  #next: Asked[] = [];
  #unanswered = 0;
  #turn = 0;
  #waiting = 0;

  constructor(components: LogLocatorComponents) {
    this.#with = components;
    this.#answerTime = new AnswerTime(components.clock);
  }

  /**
   * @param wanted called before each lookup
   * @param minLeaderTerm wait until there is a leader of this term or a later one, but for a
   * second at most
   * @throws ApiError if no server answers, or if this client cannot use the log
   */
  async locate(wanted: () => Wanted, minLeaderTerm?: number): Promise<ClusterAnswer> {
    if (minLeaderTerm === undefined) return await this.#find(wanted());
    const found = new AbortController();
    try {
      return await new Promise((resolve, reject) => {
        void this.#awaitLeader(wanted(), minLeaderTerm, found.signal).then((answer) => answer && resolve(answer));
        // The server that waits may be paused, or may not store the log any more.
        this.#findRepeatedly(wanted, minLeaderTerm, found.signal).then(resolve, reject);
      });
    } finally {
      found.abort();
    }
  }

  /**
   * Asks a follower to answer when there is a leader of this term. Never throws.
   *
   * @returns `undefined` if it names none, or was not asked
   */
  async #awaitLeader(wanted: Wanted, term: number, signal: AbortSignal): Promise<ClusterAnswer | undefined> {
    const { log: client, cluster } = this.#with;
    const server = wanted.servers.find((address) => address !== wanted.leader && cluster.connected.has(address));
    // Such a call saves a moment, and costs a busy server as much as a lookup of many logs.
    const isBusy = this.#answerTime.meanMs > firstPauseMs;
    if (server === undefined || isBusy || this.#waiting === waitingMax) return undefined;
    this.#waiting += 1;
    const settings = { signal, timeoutMs: seekMs + askMs, metadata: { [serverKey]: server } };
    const request = { log: wanted.log, minLeaderTerm: BigInt(term) };
    const answer = await client.getServers(request, settings).then(answerOf, () => undefined);
    this.#waiting -= 1;
    return answer !== undefined && isLed(answer, term) ? answer : undefined;
  }

  async #findRepeatedly(wanted: () => Wanted, term: number, signal: AbortSignal): Promise<ClusterAnswer> {
    const { clock } = this.#with;
    const endMs = clock.monotonicMs() + seekMs;
    for (let pauseMs = firstPauseMs; ; pauseMs *= 2) {
      const answer = await this.#find(wanted());
      if (isLed(answer, term) || clock.monotonicMs() + pauseMs > endMs) return answer;
      await sleep(pauseMs, clock);
      if (signal.aborted) return answer;
    }
  }

  /**
   * A server that does not store the log does not know its term, and its answer would not replace
   * what is known. So ask those that store the log now.
   */
  async #find(wanted: Wanted): Promise<ClusterAnswer> {
    const answer = await this.#ask(wanted);
    const servers = answer.servers.map(({ address }) => address);
    const hasMoved = wanted.servers.length > 0 && servers.some((address) => !wanted.servers.includes(address));
    return answer.term === 0 && hasMoved ? await this.#ask({ ...wanted, servers }) : answer;
  }

  #ask(wanted: Wanted): Promise<ClusterAnswer> {
    return new Promise((resolve, reject) => {
      this.#next.push({ ...wanted, resolve, reject });
      if (this.#next.length === 1) this.#askSoon();
    });
  }

  /** A lone lookup waits only for the end of the turn. Slow servers get fewer, larger lookups. */
  #askSoon(): void {
    const { clock, defer } = this.#with;
    const slowMs = this.#answerTime.meanMs / 2;
    if (this.#unanswered === 0 && slowMs < gatherMs) defer(() => this.#askAll());
    else clock.after(Math.max(gatherMs, slowMs), () => this.#askAll());
  }

  #askAll(): void {
    const lookups = new Map<string, Lookup>();
    this.#turn += 1;
    for (const asked of this.#next.splice(0)) {
      const { isForAppend } = asked;
      const server = this.#serverFor(asked);
      // Logs that seek their next leader must not wait for these.
      const mayPlace = isForAppend && asked.servers.length === 0;
      const key = `${isForAppend} ${mayPlace} ${server}`;
      let lookup = lookups.get(key);
      if (lookup === undefined || lookup.asked.length === logsMax) {
        if (lookup !== undefined) void this.#answer(lookup);
        lookup = { server, isForAppend, mayPlace, asked: [] };
        lookups.set(key, lookup);
      }
      lookup.asked.push(asked);
    }
    for (const lookup of lookups.values()) void this.#answer(lookup);
  }

  /** A server that stores the log, if there is a connection to one. Another one each time. */
  #serverFor({ servers }: Wanted): string | undefined {
    const { connected } = this.#with.cluster;
    const storing = servers.filter((address) => connected.has(address));
    // Sorted, so that logs on the same servers share a lookup.
    const ready = (storing.length > 0 ? storing : [...connected]).sort();
    return ready[this.#turn % ready.length];
  }

  /** Never throws. */
  async #answer(lookup: Lookup): Promise<void> {
    const { asked } = lookup;
    this.#unanswered += 1;
    try {
      const answers = await this.#answersTo(lookup);
      for (const { log, resolve, reject } of asked) {
        const answer = answers.get(log)!;
        if (answer instanceof ApiError) reject(answer);
        else resolve(answer);
      }
    } catch (error) {
      for (const { reject } of asked) reject(error);
    } finally {
      this.#unanswered -= 1;
    }
  }

  async #answersTo({ server, isForAppend, mayPlace, asked }: Lookup): Promise<Answers> {
    const { clock, cluster } = this.#with;
    const request = { logs: [...new Set(asked.map(({ log }) => log))], forAppend: isForAppend };
    const extraMs = mayPlace ? Math.min(placeMsMax, placeMs * request.logs.length) : 0;
    let timer: Timer | undefined;
    const call = async (to: string | undefined): Promise<Answers> => {
      const sinceMs = clock.monotonicMs();
      const answers = await this.#call(request, to, this.#answerTime.overdueMs(askMs) + extraMs);
      if (!mayPlace) this.#answerTime.note(clock.monotonicMs() - sinceMs);
      return answers;
    };
    const first = call(server);
    const second = new Promise<void>((resolve) => {
      timer = clock.after(this.#answerTime.overdueMs(patienceMs) + extraMs, resolve);
      // A server that stops refuses the call, and appends are waiting for its successor.
      first.catch(() => resolve());
    }).then(() => call([...cluster.connected].find((address) => address !== server)));
    try {
      return await Promise.any([first, second]);
    } catch (error) {
      throw (error as AggregateError).errors[0];
    } finally {
      timer?.cancel();
    }
  }

  async #call(
    { logs, forAppend }: manyLogsV1.LocateLogsRequest,
    server: string | undefined,
    timeoutMs: number,
  ): Promise<Answers> {
    const { manyLogs, cluster } = this.#with;
    const settings = { timeoutMs, ...(server !== undefined && { metadata: { [serverKey]: server } }) };
    const response = await manyLogs.locateLogs({ logs, forAppend }, settings);
    cluster.setClusterServers(response.servers.map(({ rpcAddr }) => rpcAddr));
    return new Map(logs.map((log, at) => [log, locationOf(response, at)]));
  }
}

/** Whether the answer names a leader of this term or a later one. */
function isLed(answer: ClusterAnswer, term: number): boolean {
  return hasLeader(answer) && answer.term >= term;
}

function locationOf(
  { logs, servers, batchBytesMax, acceptsLz4 }: manyLogsV1.LocateLogsResponse,
  at: number,
): ClusterAnswer | ApiError {
  const location = logs[at];
  if (location === undefined) return new ApiError('UNKNOWN', 'the server has sent no answer for the log');
  const { serverIds, leaderId, term, error } = location;
  if (error !== undefined) return fromStatus(error);
  // Before the first append, every server answers.
  const storing = serverIds.length === 0 ? servers : servers.filter(({ id }) => serverIds.includes(id));
  return answerOf({
    ...{ term, batchBytesMax, acceptsLz4 },
    servers: storing.map((server) => ({ ...server, isLeader: server.id === leaderId })),
  });
}
