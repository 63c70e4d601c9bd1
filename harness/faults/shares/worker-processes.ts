import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { isRunning, killProcess } from '../../cluster/child-process.js';
import type { sdkSettingsOf } from '../../cluster/sdk.js';
import { within } from '../../cluster/waiting.js';
import { recordEvent } from './job-history.js';

export interface WorkerSetup {
  readonly log: string;
  readonly group: string;
  readonly historyFile: string;
  readonly connection: ReturnType<typeof sdkSettingsOf>;
}

const waitMsMax = 30_000;

/** The processes of one group, by name. `close` and `kill` fail if a worker has ended by itself. */
export class WorkerProcesses {
  readonly #setup: WorkerSetup;
  readonly #children = new Map<string, ChildProcess>();

  constructor(setup: WorkerSetup) {
    this.#setup = setup;
  }

  async join(name: string): Promise<void> {
    const child = fork(new URL('worker-main.ts', import.meta.url), [name, JSON.stringify(this.#setup)]);
    this.#children.set(name, child);
    await within(waitMsMax, `the start of ${name}`, once(child, 'message'));
  }

  async close(name: string): Promise<void> {
    const child = this.#running(name);
    child.kill('SIGTERM');
    const [status] = await within(waitMsMax, `the close of ${name}`, once(child, 'exit'));
    if (status !== 0) throw new Error(`expected ${name} to close with the status 0, found ${status}: see its output`);
  }

  async kill(name: string): Promise<void> {
    recordEvent(this.#setup.historyFile, { type: 'killed', process: name });
    await killProcess(this.#running(name));
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#children.values()].map(killProcess));
  }

  #running(name: string): ChildProcess {
    const child = this.#children.get(name)!;
    if (isRunning(child)) return child;
    throw new Error(`expected ${name} to run, but it ended with ${child.exitCode ?? child.signalCode}: see its output`);
  }
}
