import type { WebCrypto } from '@commitlog/auth';
import type { Bucket } from '@commitlog/bucket';
import type { S3Settings } from '@commitlog/bucket/s3';
import type { Clock, Files, Random } from '@commitlog/runtime';

/**
 * Everything outside the process that commands use. Only `node/command-line.ts` creates the real
 * one.
 */
export interface World {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  /** Creates and uses cryptographic keys. */
  readonly crypto: WebCrypto;
  /** Start time of this process on the monotonic clock. */
  readonly startedMs: number;
  /** Environment variables. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Standard input. */
  readonly in: Input;
  /** Opens a file, pipe or device for reading. Rejects with the error of the file system. */
  openInput(path: string): Promise<Input>;
  /**
   * A bucket without retries. It connects at its first request.
   *
   * @throws BucketError `settings`
   */
  openBucket(settings: S3Settings): Promise<Bucket>;
  /** Standard output, for results. */
  readonly out: Output;
  /** Standard error, for errors and progress. */
  readonly err: Output;
  /** The machine on which a benchmark runs. */
  machine(): Machine;
  /**
   * How to call the command here, for advice: `commitlog`, or the script that runs it from source.
   */
  readonly commandName: string;
  readonly version: string;
  /** The default text of `demo`. */
  readonly demoText: string;
  /**
   * The absolute form of a path that a user typed. `~` is the home directory.
   *
   * @param from where relative paths begin; default: the current directory
   */
  absolutePath(path: string, from?: string): string;
  /**
   * Creates a directory, which the caller removes. If this process is killed first, a later call
   * removes it.
   *
   * @param isKept whether the directory stays when this process ends
   */
  makeTemporaryDirectory(isKept: boolean): Promise<TemporaryDirectory>;
  /**
   * Loopback ports that are free for both TCP and UDP. Another process may take one before it is
   * used.
   */
  freePorts(count: number): Promise<number[]>;
  /**
   * Sends an HTTP request to this machine. @throws if there is no answer within a second, or its
   * status is an error
   */
  httpGet(url: string): Promise<string>;
  /**
   * Starts an agent in its own process. It ends with this process, also after SIGKILL, unless
   * `letGo` was called.
   */
  startAgent(options: StartAgentOptions): AgentProcess;
  /**
   * Runs an agent in this process until it ends.
   *
   * @param args flags of the agent
   * @returns the exit status
   */
  runAgent(
    args: readonly string[],
    options: {
      /** The directory for relative paths. */
      readonly directory: string;
      /** The name of the command in its help. */
      readonly name: string;
    },
  ): Promise<number>;
  /**
   * Aborted by the first Ctrl-C or other signal that asks the process to end. The second signal
   * ends it at once. If a command never calls this, the first signal ends it: use that for commands
   * that leave nothing to clean up.
   */
  interruption(): AbortSignal;
}

export interface Input {
  /** Whether it is a terminal, where a person types. */
  readonly isTerminal: boolean;
  /** The bytes, in chunks of any length, until the end. Iterate once. */
  chunks(): AsyncIterable<Uint8Array>;
  /**
   * The bytes up to the present end of a regular file, without consuming them: `chunks` returns
   * them again. `undefined` for pipes and terminals, whose bytes can be read once. Call it before
   * `chunks`.
   */
  preview?(): AsyncIterable<Uint8Array> | undefined;
}

export interface Output {
  write(data: string | Uint8Array): void;
  /**
   * Resolves when the written data has left this process, or the reader has gone. Wait for it
   * between large writes.
   */
  drained(): Promise<void>;
  /** Whether the reader has gone (`| head`). What is written then is discarded. */
  readonly isClosed: boolean;
  /** Aborted when the reader has gone, also while nothing is written. */
  readonly closed: AbortSignal;
  /** Whether the output is a terminal. */
  readonly isTerminal: boolean;
  /** Whether another job has the terminal now, as after `&` or `bg`. */
  isInBackground?(): boolean;
  /** Whether the user wants colours (https://no-color.org). */
  readonly hasColors: boolean;
}

/** An output that changes the text that is written to it. Bytes pass unchanged. */
export function withText(output: Output, change: (text: string) => string): Output {
  const write: Output['write'] = (data) => output.write(typeof data === 'string' ? change(data) : data);
  // A copy would lose the getters.
  return Object.create(output, { write: { value: write } }) as Output;
}

export interface Machine {
  /** Such as `Linux 6.1.0, x64`. */
  readonly system: string;
  /** Version of Node.js. */
  readonly node: string;
  readonly cpu: string;
  /** Number of processors that this process may use. */
  readonly cores: number;
  readonly memoryBytes: number;
}

export interface TemporaryDirectory {
  readonly path: string;
  /** Whether the directory is in memory, so that synced data does not survive a power failure. */
  readonly isInMemory: boolean;
  /** Removes the directory and its contents. */
  remove(): Promise<void>;
}

export interface StartAgentOptions {
  /** Flags of the agent. It does not see settings in the environment. */
  readonly args: readonly string[];
  /** The log file of the agent, which is replaced. */
  readonly logPath: string;
  /** The directory of the cluster, which the agent removes if this process is killed. */
  readonly directory: string;
}

export interface AgentProcess {
  /** 0 if the process could not be started. */
  readonly pid: number;
  readonly hasEnded: boolean;
  /** Resolves when the process has ended, or could not be started. */
  readonly ended: Promise<void>;
  /** Ends the process at once with SIGKILL. */
  kill(): void;
  /** Lets the process continue when this process ends. */
  letGo(): Promise<void>;
}
