import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { within } from '../cluster/waiting.js';

/** The longest wait for anything. Only a failing check takes this long. */
export const waitMsMax = 120_000;
const errorCharactersMax = 20_000;

/** A process of a client or a tool. */
export class Program {
  /** The lines of its standard output so far. */
  readonly lines: string[] = [];
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  #errors = '';
  #status: number | string | undefined;
  #isEnding = false;

  /** @param logPath the file to which its output is added */
  constructor([command, ...args]: readonly string[], logPath: string) {
    // A process group of its own, so that the children of a script can be killed, too.
    this.#child = spawn(command!, args, { detached: true });
    const log = (line: string): void => appendFileSync(logPath, `[${this.#child.pid}] ${line}\n`);
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      this.lines.push(line);
      log(line);
    });
    createInterface({ input: this.#child.stderr }).on('line', (line) => {
      this.#errors = `${this.#errors}${line}\n`.slice(-errorCharactersMax);
      log(line);
    });
    // The exit status reports both errors.
    this.#child.on('error', (error) => (this.#errors += error.message));
    this.#child.stdin.on('error', () => undefined);
    this.#ended = new Promise((resolve) => {
      this.#child.on('close', (code, signal) => {
        this.#status = code ?? signal!;
        resolve();
      });
    });
  }

  /** @throws Error if it has ended by itself */
  checkRunning(): void {
    if (this.#status !== undefined && !this.#isEnding) throw this.#failure();
  }

  /**
   * Writes the input, closes it, and waits for the end.
   *
   * @returns the standard output
   * @throws Error with the end of standard error, unless the exit status is 0
   */
  async finish(input = '', limitMs: number = waitMsMax): Promise<string> {
    this.#child.stdin.end(input);
    await this.#end(limitMs);
    if (this.#status !== 0) throw this.#failure();
    return this.lines.join('\n');
  }

  /** Asks a server to shut down, and waits for that. */
  async terminate(): Promise<void> {
    this.#child.kill('SIGTERM');
    await this.#end(waitMsMax);
  }

  kill(): void {
    this.#isEnding = true;
    if (this.#status !== undefined || this.#child.pid === undefined) return;
    try {
      process.kill(-this.#child.pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }

  async #end(limitMs: number): Promise<void> {
    this.#isEnding = true;
    await within(limitMs, `process ${this.#child.pid}`, this.#ended);
  }

  #failure(): Error {
    return new Error(`process ${this.#child.pid} ended with ${this.#status}:\n${this.#errors}`);
  }
}
