import { type ChildProcess, fork } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Library, Order, Sighting } from './protocol.js';

/** Members in separate processes, and their observations of each other. */
export class BenchCluster {
  readonly sightings: Sighting[] = [];
  readonly #library: Library;
  readonly #hosts: Map<number, ChildProcess> = new Map();
  readonly #processes: Set<ChildProcess> = new Set();

  constructor(library: Library) {
    this.#library = library;
  }

  /** Ports of the members that were started and not killed. */
  get ports(): number[] {
    return [...this.#hosts.keys()];
  }

  /** Starts a process for members. Resolves when it accepts orders. */
  async host(): Promise<ChildProcess> {
    const execArgv = ['--conditions=@commitlog/source', '--import', 'tsx'];
    const host = fork(fileURLToPath(new URL('./host.ts', import.meta.url)), { execArgv });
    this.#processes.add(host);
    host.on('message', (message: Sighting | 'ready') => {
      if (message !== 'ready') this.sightings.push(message);
    });
    host.on('exit', () => this.#processes.delete(host));
    await new Promise<void>((resolve, reject) => {
      host.on('message', (message) => {
        if (message === 'ready') resolve();
      });
      host.once('exit', (code) => reject(new Error(`a host of the bench ended with ${code}`)));
    });
    return host;
  }

  start(host: ChildProcess, port: number, join: number | undefined): void {
    this.#hosts.set(port, host);
    this.#order(host, { kind: 'start', library: this.#library, port, join });
  }

  leave(port: number): void {
    this.#order(this.#hosts.get(port)!, { kind: 'leave', port });
    this.#hosts.delete(port);
  }

  /** Kills a process with all its members. */
  kill(port: number): void {
    this.#hosts.get(port)!.kill('SIGKILL');
    this.#hosts.delete(port);
  }

  overload(port: number, busy: { readonly busyMs: number; readonly idleMs: number; readonly forMs: number }): void {
    this.#order(this.#hosts.get(port)!, { kind: 'overload', ...busy });
  }

  end(): void {
    for (const host of this.#processes) host.kill('SIGKILL');
  }

  /**
   * Times at which each of `observers` first reported it after `sinceMs`; undefined if one did not
   * within `withinMs`.
   */
  async seenBy(
    observers: readonly number[],
    kind: Sighting['kind'],
    subject: number,
    { sinceMs, withinMs }: { readonly sinceMs: number; readonly withinMs: number },
  ): Promise<number[] | undefined> {
    const untilMs = performance.now() + withinMs;
    for (;;) {
      const found = observers.flatMap((observer) => {
        const first = this.sightings.find(
          (each) =>
            each.kind === kind && each.subject === subject && each.observer === observer && each.atMs >= sinceMs,
        );
        return first === undefined ? [] : [first.atMs - sinceMs];
      });
      if (found.length === observers.length) return found;
      if (performance.now() > untilMs) return undefined;
      await sleep(20);
    }
  }

  #order(host: ChildProcess, order: Order): void {
    host.send(order);
  }
}
