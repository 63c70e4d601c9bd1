import { type ChildProcess, fork } from 'node:child_process';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { sdkSettingsOf } from '../../cluster/sdk.js';
import type { WorkerSetup } from './worker-main.js';

/** The logs that each get a copy of every entry. */
export const journals: readonly string[] = ['journal-a', 'journal-b'];

/** Two processes that copy the accounts into the journals with `transact`. */
export class Bookkeepers {
  readonly #setup: WorkerSetup;
  /** The oldest first. */
  readonly #processes: ChildProcess[] = [];

  constructor(cluster: ProcessCluster) {
    this.#setup = { ...sdkSettingsOf(cluster), journals };
    for (const _ of [1, 2]) this.#start();
  }

  /** Kills the older one, which is nearly always inside a transaction, and starts another. */
  replaceOne(): void {
    this.#processes.shift()!.kill('SIGKILL');
    this.#start();
  }

  /** @throws Error if one has ended by itself */
  requireRunning(): void {
    const ended = this.#processes.find(({ exitCode }) => exitCode !== null);
    if (ended !== undefined) throw new Error(`a worker has ended with the status ${ended.exitCode}`);
  }

  stop(): void {
    for (const each of this.#processes.splice(0)) each.kill('SIGKILL');
  }

  #start(): void {
    this.#processes.push(fork(new URL('worker-main.ts', import.meta.url), [JSON.stringify(this.#setup)]));
  }
}
