import { setTimeout as delay } from 'node:timers/promises';

/** After this time without an answer, a request is sent to another node. */
const timeoutMs = 1000;
const pauseMs = 20;

/**
 * A client of the service. It finds the leader, repeats requests until they are answered, and
 * numbers its writes, so that each takes effect once. Make one call at a time.
 */
export class ServiceClient {
  readonly #urls: readonly string[];
  /** The node that is asked first. */
  #url: string;
  #session: string | undefined;
  #sequence = 0;

  /** @param urls the URLs of all nodes */
  constructor(urls: readonly string[]) {
    this.#urls = urls;
    this.#url = urls[0]!;
  }

  /** The node that answered last. After a write, this was the leader. */
  get url(): string {
    return this.#url;
  }

  /** @returns the value with its revision, or `undefined` if the key does not exist */
  async get(key: string): Promise<{ readonly value: string; readonly revision: number } | undefined> {
    const response = await this.#request('GET', `/keys/${encodeURIComponent(key)}`);
    if (response.status === 404) return undefined;
    return { value: await response.text(), revision: Number(response.headers.get('etag')!.replaceAll('"', '')) };
  }

  async put(key: string, value: string): Promise<void> {
    await this.#write('PUT', key, value);
  }

  /**
   * Sets the value if the key has this revision; 0: if it does not exist.
   *
   * @returns whether it was set
   */
  async compareAndSet(key: string, revision: number, value: string): Promise<boolean> {
    const condition = revision === 0 ? { 'if-none-match': '*' } : { 'if-match': `"${revision}"` };
    return (await this.#write('PUT', key, value, condition)).status !== 412;
  }

  async append(key: string, more: string): Promise<void> {
    // 412: another client has changed the key at the same moment. That is the final answer to this
    // write, so the next attempt is a new one.
    while ((await this.#write('POST', key, more)).status === 412) {}
  }

  async #write(method: string, key: string, body: string, condition = {}): Promise<Response> {
    this.#session ??= await (await this.#request('POST', '/sessions')).text();
    this.#sequence += 1;
    const headers = { session: this.#session, sequence: String(this.#sequence), ...condition };
    return await this.#request(method, `/keys/${encodeURIComponent(key)}`, { headers, body });
  }

  /** Sends a request until a node has answered it. */
  async #request(method: string, path: string, init: RequestInit = {}): Promise<Response> {
    for (;;) {
      const response = await this.#send(method, path, init);
      if (response?.status === 307) {
        this.#url = new URL(response.headers.get('location')!).origin;
      } else if (response !== undefined && response.status !== 503) {
        if (response.ok || response.status === (method === 'GET' ? 404 : 412)) return response;
        // The session has expired. This write is not repeated, because an earlier attempt may have
        // taken effect. The next one opens a new session.
        if (response.status === 410) [this.#session, this.#sequence] = [undefined, 0];
        throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
      } else {
        this.#url = this.#urls[(this.#urls.indexOf(this.#url) + 1) % this.#urls.length]!;
        await delay(pauseMs);
      }
    }
  }

  /** @returns `undefined` if there is no answer. The request may have been executed */
  async #send(method: string, path: string, init: RequestInit): Promise<Response | undefined> {
    try {
      const signal = AbortSignal.timeout(timeoutMs);
      const response = await fetch(`${this.#url}${path}`, { method, redirect: 'manual', signal, ...init });
      // The connection may break before the whole answer has arrived.
      const body = await response.arrayBuffer();
      const { status, headers } = response;
      return new Response(status === 204 ? null : body, { status, headers });
    } catch {
      return undefined;
    }
  }
}
