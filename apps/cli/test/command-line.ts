import { execFile } from 'node:child_process';
import { setMaxListeners } from 'node:events';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts, nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { expect, onTestFinished } from 'vitest';
import { httpGet } from '../src/node/http-get.js';
import { openInput } from '../src/node/input.js';
import { run } from '../src/program.js';
import type { Output, World } from '../src/world.js';

export const packageDirectory = fileURLToPath(new URL('..', import.meta.url));

export interface Result {
  readonly status: number;
  readonly out: string;
  readonly err: string;
}

/** The program that users install, relative to `packageDirectory`. */
export const program = '../../dist/lib/main.js';

/** Runs the real command as a separate process. */
export function commitlog(args: readonly string[], environment: Record<string, string> = {}): Promise<Result> {
  const options = { cwd: packageDirectory, env: { ...process.env, ...environment }, maxBuffer: 1 << 26 };
  return new Promise((done) => {
    const child = execFile(process.execPath, [program, ...args], options, (_, out, err) =>
      done({ status: child.exitCode ?? -1, out, err }),
    );
  });
}

export interface TypedOptions {
  /** Parent of temporary directories. */
  readonly temporary?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** The current directory of the command. */
  readonly cwd?: string;
  /** Standard input. */
  readonly input?: readonly Uint8Array[] | AsyncIterable<Uint8Array>;
  /** Whether a person types the input. */
  readonly isTerminal?: boolean;
  readonly interruption?: AbortSignal;
  /** Called when the command begins to handle signals. */
  readonly onListening?: () => void;
  /** Receives standard error while the command runs. */
  readonly onErr?: (text: string) => void;
  /** Resolves when the reader has taken standard output. Default: at once. */
  readonly drained?: Output['drained'];
  /** Default: the real files. */
  readonly files?: World['files'];
  /** Default: the real clock. */
  readonly clock?: World['clock'];
  /** Default: fails the test. */
  readonly openBucket?: World['openBucket'];
  /** Starts fake agents. */
  readonly startAgent?: World['startAgent'];
}

/**
 * Runs the command in this process, which is quicker. It uses real files, and a directory of the
 * test for temporary ones.
 */
export async function typed(args: readonly string[], options: TypedOptions = {}): Promise<Result> {
  const {
    temporary = '',
    environment = {},
    cwd = '',
    input = [],
    isTerminal = false,
    interruption,
    onListening = () => {},
    onErr = () => {},
    drained = () => Promise.resolve(),
    files = nodeFiles,
    startAgent,
  } = options;
  const [out, err]: [Buffer[], Buffer[]] = [[], []];
  const patient = new AbortController();
  // Like the real command: operations on a cluster add many listeners.
  setMaxListeners(0, patient.signal);
  const status = await run(args, {
    files,
    clock: options.clock ?? nodeClock,
    random: nodeRandom,
    crypto: globalThis.crypto,
    environment,
    in: {
      isTerminal,
      chunks: async function* () {
        yield* input;
      },
    },
    openInput,
    openBucket: options.openBucket ?? (() => expect.unreachable('this test has no bucket')),
    out: { ...outputInto(out), drained },
    err: {
      ...outputInto(err),
      write: (data) => {
        err.push(Buffer.from(data));
        onErr(err.at(-1)!.toString());
      },
    },
    machine: () => ({ system: 'a system', node: '20.20.0', cpu: 'a CPU', cores: 2, memoryBytes: 1e9 }),
    commandName: 'commitlog',
    version: '1.2.3',
    demoText: join(packageDirectory, 'text/the-log.txt'),
    absolutePath: (path, from = '') => resolve(cwd, from, path),
    startedMs: nodeClock.monotonicMs(),
    makeTemporaryDirectory: async () => {
      const path = await mkdtemp(join(temporary, 'commitlog-'));
      return { path, isInMemory: false, remove: () => rm(path, { recursive: true }) };
    },
    freePorts,
    httpGet,
    startAgent: startAgent ?? (() => expect.unreachable('this test starts no agents')),
    runAgent: (agentArgs) => {
      out.push(Buffer.from(`agent ${agentArgs.join(' ')}\n`));
      return Promise.resolve(0);
    },
    interruption: () => {
      onListening();
      return interruption ?? patient.signal;
    },
  });
  return { status, out: Buffer.concat(out).toString(), err: Buffer.concat(err).toString() };
}

/**
 * Runs a command, and interrupts it when it creates a file whose path has this ending. Fails if the
 * command does not handle signals yet, because the real process would end at once.
 */
export async function typedUntil(ending: string, args: readonly string[], options: TypedOptions): Promise<Result> {
  const stop = new AbortController();
  let isListening = false;
  const open: World['files']['open'] = (path, mode, permissions) => {
    if (isListening && mode === 'create' && path.endsWith(ending)) stop.abort();
    return nodeFiles.open(path, mode, permissions);
  };
  const onListening = (): void => {
    isListening = true;
  };
  const files = { ...nodeFiles, open };
  const result = await typed(args, { ...options, files, onListening, interruption: stop.signal });
  expect(stop.signal.aborted, `the command handles signals when it creates ${ending}`).toBe(true);
  return result;
}

/** An output that keeps what is written to it. */
export function outputInto(kept: Buffer[], { isTerminal = false, hasColors = false } = {}): Output {
  return {
    write: (data) => void kept.push(Buffer.from(data)),
    drained: () => Promise.resolve(),
    isClosed: false,
    closed: new AbortController().signal,
    isTerminal,
    hasColors,
  };
}

/** The JSON object on the last line. */
export function lastLine(out: string): Record<string, unknown> {
  return JSON.parse(out.trimEnd().split('\n').at(-1)!) as Record<string, unknown>;
}

export interface Scratch {
  /** Removed after the test. */
  readonly dir: string;
  /** Parent of temporary directories. */
  readonly temporary: string;
  readonly environment: { TMPDIR: string };
  /** Files that the command left behind. */
  readonly leftBehind: () => Promise<string[]>;
}

export async function scratch(): Promise<Scratch> {
  const base = await mkdtemp(join(tmpdir(), 'commitlog-cli-test-'));
  onTestFinished(() => rm(base, { recursive: true }));
  const [dir, temporary] = [join(base, 'work'), join(base, 'tmp')];
  await mkdir(dir);
  await mkdir(temporary);
  // tsx keeps its cache in the same directory.
  const leftBehind = async () => (await readdir(temporary)).filter((name) => name.startsWith('commitlog-'));
  return { dir, temporary, environment: { TMPDIR: temporary }, leftBehind };
}
