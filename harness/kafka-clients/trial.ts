import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Properties, writeProperties } from '../cluster/kafka-access.js';
import { eventually } from '../cluster/waiting.js';
import { Program, waitMsMax } from './program.js';
import type { Server, Target } from './target.js';

/**
 * Installs a program, and returns its version and its check.
 *
 * @throws Error if it cannot be installed
 */
export type Installer<T extends Server = Target> = () => Promise<{
  /** A command that prints the version. */
  readonly version: readonly string[];
  /** @throws Error if the program does not work with the cluster */
  check(trial: Trial<T>): Promise<void>;
}>;

/** One run of a check, with its files and processes. */
export class Trial<T extends Server = Target> {
  readonly name: string;
  readonly target: T;
  readonly dir: string;
  readonly logPath: string;
  readonly #programs: Program[] = [];

  constructor({ name, logPath }: { name: string; logPath: string }, target: T) {
    this.name = name;
    this.target = target;
    this.logPath = logPath;
    writeFileSync(logPath, '');
    this.dir = join(target.cluster.dir, name);
    mkdirSync(this.dir);
    target.cluster.stopped.addEventListener('abort', this.stop);
  }

  start(command: readonly string[]): Program {
    const program = new Program(command, this.logPath);
    this.#programs.push(program);
    return program;
  }

  /** Runs a program to its end, and returns its output. */
  run(command: readonly string[], input?: string): Promise<string> {
    return this.start(command).finish(input);
  }

  /** Writes a file with properties, and returns its path. */
  async properties(name: string, settings: Properties): Promise<string> {
    return await writeProperties(join(this.dir, `${name}.properties`), settings);
  }

  /**
   * Repeats an attempt until it throws no error.
   *
   * @throws Error at once if a program or a node has ended, and else the last error after a time
   */
  async eventually<T>(attempt: () => T | Promise<T>): Promise<T> {
    const check = (): void => {
      this.target.cluster.checkRunning();
      for (const program of this.#programs) program.checkRunning();
    };
    return await eventually(attempt, { timeoutMs: waitMsMax, pauseMs: 200, check });
  }

  /** Kills the programs that still run. */
  readonly stop = (): void => {
    this.target.cluster.stopped.removeEventListener('abort', this.stop);
    for (const program of this.#programs) program.kill();
  };
}
