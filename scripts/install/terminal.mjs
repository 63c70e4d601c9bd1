import { spawn } from 'node:child_process';
import { once } from 'node:events';

const timeoutMs = 120_000;

/** Bash with job control, as in a terminal. Its jobs end with it. */
const shell = `
  exec 2>&1
  set -m -o pipefail
  trap 'for job in $(jobs -p); do kill -KILL -- "-$job"; done 2>/dev/null' EXIT
  PATH="$PWD/node_modules/.bin:$PATH"
  while read -r -d '' typed; do
    eval "$typed" </dev/null
    echo "[exit status $?]"
  done
`;
const ended = /\[exit status (\d+)\]\n/;

/** A shell into which a reader of the manual types one command after the other. */
export class Terminal {
  #shell;
  #closed;
  #output = '';

  /**
   * @param {string} cwd
   * @param {NodeJS.ProcessEnv} env
   */
  constructor(cwd, env) {
    // Detached, so that its jobs do not take over the real terminal.
    this.#shell = spawn('bash', ['--norc', '-c', shell], { cwd, env, detached: true });
    this.#closed = once(this.#shell, 'close');
    this.#shell.stdout.setEncoding('utf8').on('data', (text) => {
      this.#output += text;
    });
    // Before the temporary directories are removed.
    process.prependOnceListener('exit', () => this.#shell.kill());
  }

  /**
   * Runs a command to its end.
   *
   * @param {string} command
   * @param {string} expected a part of its output
   * @throws Error if the command fails, or prints something else
   */
  async run(command, expected) {
    await this.#type(command, () => false);
    if (ended.exec(this.#output)?.[1] !== '0') throw this.#failure(command, 'the exit status 0');
    if (!this.#output.includes(expected)) throw this.#failure(command, `"${expected}"`);
  }

  /**
   * Starts a command that runs until the terminal closes, and waits for a part of its output.
   *
   * @param {string} command
   * @param {string} expected
   */
  async start(command, expected) {
    await this.#type(command, () => this.#output.includes(expected));
    if (ended.test(this.#output)) throw this.#failure(command, 'that it keeps running');
  }

  /** Resolves when the shell and its jobs have ended. */
  async close() {
    this.#shell.kill();
    await this.#closed;
  }

  /**
   * @param {string} command
   * @param {() => boolean} isReady ends the wait before the command has ended
   */
  async #type(command, isReady) {
    this.#output = '';
    this.#shell.stdin.write(`${command}\0`);
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      while (!ended.test(this.#output) && !isReady()) await once(this.#shell.stdout, 'data', { signal });
    } catch {
      throw this.#failure(command, `its result within ${timeoutMs / 1000} s`);
    }
  }

  /**
   * @param {string} command
   * @param {string} expected
   */
  #failure(command, expected) {
    return new Error(`${command}\nexpected ${expected}, found:\n${this.#output}`);
  }
}
