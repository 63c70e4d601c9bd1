import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { within } from '../../cluster/waiting.js';

/**
 * A client in a process of its own, which stays for all rounds so that its code stays compiled. It
 * reads a command from each line, and answers with lines of JSON: `{ "error" }` for a failure.
 */
export class Driver {
  static readonly running: Set<Driver> = new Set();
  readonly name = 'the client';
  readonly process: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string>;
  #command = '';

  /** @param signal ends the process */
  constructor([program, ...args]: readonly string[], signal: AbortSignal) {
    this.process = spawn(program!, args, { stdio: ['pipe', 'pipe', 'inherit'], signal, killSignal: 'SIGKILL' });
    this.process.on('spawn', () => Driver.running.add(this));
    this.process.on('exit', () => Driver.running.delete(this));
    // The end of its output reports both errors.
    this.process.on('error', () => undefined);
    this.process.stdin.on('error', () => undefined);
    this.#lines = createInterface({ input: this.process.stdout })[Symbol.asyncIterator]();
  }

  /** Sends a command, and returns its answer. */
  ask<T>(command: string, limitMs: number): Promise<T> {
    this.#command = command;
    this.process.stdin.write(`${command}\n`);
    return this.#answer(limitMs);
  }

  async #answer<T>(limitMs: number): Promise<T> {
    const line = await within(limitMs, `"${this.#command}"`, this.#nextJson()).catch((error: unknown) => {
      // A late answer must not count for the next command.
      this.process.kill('SIGKILL');
      throw error;
    });
    const answer = JSON.parse(line) as T & { readonly error?: string };
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer;
  }

  /** Other lines are the log of a client library. */
  async #nextJson(): Promise<string> {
    for (;;) {
      const line = await this.#lines.next();
      if (line.done) throw new Error(`the client's process ended during "${this.#command}"`);
      if (line.value.startsWith('{')) return line.value;
      console.error(line.value);
    }
  }
}
