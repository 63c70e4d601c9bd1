import type { FastifyReply } from 'fastify';
import { onRequestEnd, operationOf } from './request-end.js';

/** The number of HTTP/1.1 connections that a browser opens to one host, for all tabs together. */
const browserConnectionsMax = 6;

/** Notices when live reads take all connections of a browser. Its other requests then wait. */
export class BrowserLimit {
  readonly #onReached: () => void;
  /** The number of open live reads, by browser and host. */
  readonly #reads: Map<string, number> = new Map();

  constructor(onReached: () => void) {
    this.#onReached = onReached;
  }

  /** Call this at the start of each request. */
  observe(reply: FastifyReply): void {
    const { request } = reply;
    const { host, 'user-agent': agent = '', 'x-forwarded-proto': proxied } = request.headers;
    // A browser may speak HTTP/2 to its proxy.
    const isLimited = request.raw.httpVersion === '1.1' && agent.startsWith('Mozilla/') && proxied === undefined;
    if (!isLimited || operationOf(request) !== 'follow') return;
    const browser = `${request.ip} ${host} ${agent}`;
    onRequestEnd(reply, () => this.#count(browser, -1));
    if (this.#count(browser, 1) === browserConnectionsMax) this.#onReached();
  }

  #count(browser: string, change: number): number {
    const reads = (this.#reads.get(browser) ?? 0) + change;
    if (reads === 0) this.#reads.delete(browser);
    else this.#reads.set(browser, reads);
    return reads;
  }
}
