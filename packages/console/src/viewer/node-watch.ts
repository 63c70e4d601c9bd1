import { pause } from './view.js';

/** After this time without a response, the node is asked whether it runs. */
const slowMs = 2000;
const probeMsMax = 4000;

/**
 * Notices a node that hangs. A request may rightly take 30 s, so its own delay proves nothing. But
 * a node that runs answers a request for the page at once.
 */
export class NodeWatch {
  readonly #onChange: (isResponding: boolean) => void;
  #isProbing = false;

  constructor(onChange: (isResponding: boolean) => void) {
    this.#onChange = onChange;
  }

  /** Watches the node until a request has ended. Its caller reports the request's own errors. */
  async during(request: Promise<Response>, signal: AbortSignal): Promise<Response> {
    const ended = new AbortController();
    void this.#watch(ended.signal);
    try {
      return await request;
    } finally {
      ended.abort();
      if (!signal.aborted) this.#onChange(true);
    }
  }

  async #watch(ended: AbortSignal): Promise<void> {
    for (await pause(slowMs, ended); !ended.aborted; await pause(slowMs, ended)) {
      if (this.#isProbing) continue;
      this.#isProbing = true;
      const probe = fetch('console', { method: 'HEAD', cache: 'no-store', signal: AbortSignal.timeout(probeMsMax) });
      const [{ status }] = await Promise.allSettled([probe]);
      this.#isProbing = false;
      this.#onChange(status === 'fulfilled');
    }
  }
}
