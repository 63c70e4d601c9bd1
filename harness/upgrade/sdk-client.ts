import type { Commitlog, LogHandle } from '@commitlog/client';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import type { HistoryEvent } from '../faults/history.js';
import { connectRelease } from './release.js';

/**
 * An application that appends and reads through the SDK of some release, and notes what it sees.
 */
export class SdkClient {
  /**
   * What the application was told went wrong. The SDK retries within its deadline, so a leader
   * change must not show here.
   */
  readonly errors: string[] = [];
  readonly #stopped = new AbortController();
  readonly #finished: Promise<unknown>;

  private constructor(name: string, client: Commitlog, history: HistoryEvent[]) {
    const log = client.log('default');
    const noted = (work: Promise<void>): Promise<void> =>
      work.catch((error: unknown) => void this.errors.push(`${name}: ${error}`));
    const work = [this.#append(name, log, history), this.#read(name, log, history)];
    this.#finished = Promise.all(work.map(noted)).then(() => client.close());
  }

  /** @param release the directory of the release whose SDK is used */
  static async start(
    name: string,
    release: string,
    cluster: ProcessCluster,
    history: HistoryEvent[],
  ): Promise<SdkClient> {
    return new SdkClient(name, await connectRelease(release, cluster, {}), history);
  }

  /** Resolves when every append was answered. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#finished;
  }

  async #append(client: string, log: LogHandle, history: HistoryEvent[]): Promise<void> {
    for (let number = 0; !this.#stopped.signal.aborted; number += 1) {
      const value = `${client} ${number}`;
      const startMs = performance.now();
      const { offset } = await log.append(Buffer.from(value));
      const endMs = performance.now();
      history.push({ kind: 'append', client, value, startMs, endMs, outcome: 'acknowledged', offset });
    }
  }

  async #read(client: string, log: LogHandle, history: HistoryEvent[]): Promise<void> {
    const { signal } = this.#stopped;
    try {
      for await (const { offset, value } of log.read({ from: 'end', follow: true, signal })) {
        const text = Buffer.from(value).toString().replace(/\.+$/, '');
        history.push({ kind: 'read', reader: `reader of ${client}`, offset, value: text });
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}
