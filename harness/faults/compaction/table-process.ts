import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { Keys } from './key-history.js';

/** A table in a process of its own, so that it can be paused. */
export class TableProcess {
  readonly #child: ChildProcess;
  readonly #exited = new AbortController();

  private constructor(child: ChildProcess) {
    this.#child = child;
    child.once('exit', (status) => this.#exited.abort(new Error(`the table's process has ended with ${status}`)));
  }

  /** Resolves when the table is loaded. @param settings of the SDK */
  static async start(log: string, settings: object): Promise<TableProcess> {
    const table = new TableProcess(fork(new URL('table-main.ts', import.meta.url), [log, JSON.stringify(settings)]));
    await table.#answer();
    return table;
  }

  pause(): void {
    this.#child.kill('SIGSTOP');
  }

  resume(): void {
    this.#child.kill('SIGCONT');
  }

  stop(): void {
    this.#child.kill('SIGKILL');
  }

  /** @throws Error if the table has failed */
  keys(): Promise<Keys> {
    this.#exited.signal.throwIfAborted();
    this.#child.send('keys');
    return this.#answer();
  }

  async #answer(): Promise<Keys> {
    const [entries] = await once(this.#child, 'message', { signal: this.#exited.signal });
    return new Map(entries as [string, string][]);
  }
}
