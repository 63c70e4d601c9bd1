import type {
  ActionResults,
  GroupAnswer,
  GroupsAnswer,
  LogAnswer,
  LogsAnswer,
  LossesAnswer,
  NodesAnswer,
  RecordsAnswer,
  ScheduleAnswer,
  SearchAnswer,
  TransactionsAnswer,
  ValuesAnswer,
} from '../answers.js';
import type { NodeWatch } from './node-watch.js';

interface Answers {
  readonly logs: LogsAnswer;
  readonly log: LogAnswer;
  readonly records: RecordsAnswer;
  readonly search: SearchAnswer;
  readonly download: SearchAnswer<object>;
  readonly values: ValuesAnswer;
  readonly schedule: ScheduleAnswer;
  readonly 'trim-losses': LossesAnswer;
  readonly 'retention-losses': LossesAnswer;
  readonly groups: GroupsAnswer;
  readonly group: GroupAnswer;
  readonly transactions: TransactionsAnswer;
  readonly nodes: NodesAnswer;
}

export type Parameters = Readonly<Record<string, string>>;

/** The server does not allow this to the visitor. */
export class AccessError extends Error {}

/** The request cannot succeed as it is: for example, the log or the offset does not exist. */
export class RequestError extends Error {}

/** Adds advice to the error of an action, unless the node has refused that action. */
export function inDoubt(cause: unknown, advice: string): unknown {
  if (cause instanceof RequestError || cause instanceof AccessError) return cause;
  return new Error(`${advice} Cause: ${(cause as Error).message}`, { cause });
}

const storedAs = 'commitlog-token';
/** Proxies refuse long URLs, so longer parameters are sent as the body of a POST. */
const queryLengthMax = 2000;

/** With its id, a request fails if another log has taken the name meanwhile. */
export function withLogId(parameters: Parameters, logId: string | undefined): Parameters {
  return logId === undefined ? parameters : { ...parameters, 'log-id': logId };
}

/** Sends requests to the server that has served the page. */
export class Server {
  readonly #watch: NodeWatch;
  #token: string | null = sessionStorage.getItem(storedAs);

  constructor(watch: NodeWatch) {
    this.#watch = watch;
  }

  get hasToken(): boolean {
    return this.#token !== null;
  }

  /** Sends this token from now on. It is forgotten when the tab is closed. */
  use(token: string): void {
    this.#token = token === '' ? null : token;
    if (this.#token === null) sessionStorage.removeItem(storedAs);
    else sessionStorage.setItem(storedAs, this.#token);
  }

  /** @throws AccessError, RequestError; Error with the message of the server */
  async get<What extends keyof Answers>(
    what: What,
    parameters: Parameters,
    signal: AbortSignal,
  ): Promise<Answers[What]> {
    return (await this.#send('GET', what, parameters, signal)) as Answers[What];
  }

  /** Changes something. @throws AccessError, RequestError; Error with the message of the server */
  async act<Name extends keyof ActionResults>(
    name: Name,
    parameters: Parameters,
    signal: AbortSignal,
  ): Promise<ActionResults[Name]> {
    return (await this.#send('POST', name, parameters, signal)) as ActionResults[Name];
  }

  async #send(method: string, what: string, parameters: Parameters, signal: AbortSignal): Promise<unknown> {
    // `fetch` rejects some of these characters in a header, as if the network had failed.
    if (/[^ -~]/.test(this.#token ?? '')) {
      throw new AccessError('Expected a token of ASCII characters: copy it again, and enter it.');
    }
    const headers: Record<string, string> = this.#token === null ? {} : { authorization: `Bearer ${this.#token}` };
    const query = String(new URLSearchParams(parameters));
    // Proxies also log URLs, so a record is never a part of one.
    const hasBody = query.length > queryLengthMax || what === 'append-log' || what === 'schedule-log';
    if (hasBody) headers['content-type'] = 'application/json';
    const sent = hasBody ? { method: 'POST', body: JSON.stringify(parameters) } : { method };
    const request = fetch(`console/${what}?${hasBody ? '' : query}`, { ...sent, headers, signal });
    const response = await this.#watch.during(request, signal).catch(() => {
      signal.throwIfAborted();
      throw new Error('The node is not responding.');
    });
    if (response.ok) {
      const answer: unknown = await response.json();
      // The visitor may have chosen something else meanwhile.
      signal.throwIfAborted();
      return answer;
    }
    // Nodes send their errors as plain text.
    const isFromProxy = response.headers.get('content-type')?.startsWith('text/html');
    const reason = isFromProxy
      ? `A proxy in front of the node returned HTTP status ${response.status}.`
      : (await response.text()).trim();
    if (response.status === 400 || response.status === 413) throw new RequestError(reason);
    throw response.status === 401 ? new AccessError(reason) : new Error(reason);
  }
}
