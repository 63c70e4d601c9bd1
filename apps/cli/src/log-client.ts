import type { Commitlog, Compression, ConnectSettings } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import type { Command } from 'commander';
import { type Connection, type ConnectionOptions, connectionOf, withConnection } from './connection.js';
import { CommandError } from './errors.js';
import type { Invocation } from './invocation.js';
import { nonEmpty } from './kinds.js';
import { awaitChange, requireGoing, unlessAborted } from './pause.js';

export interface LogClientOptions extends ConnectionOptions {
  readonly log: string;
  readonly compression?: Compression;
}

/** Adds the flags of every command that appends or reads. */
export function withLogFlags(command: Command): Command {
  return withConnection(command.option('--log <name>', 'name of the log', nonEmpty, 'default'));
}

/** Runs an operation with a client of the log that flags and environment name. */
export function withLog(
  options: LogClientOptions,
  invocation: Invocation,
  run: (log: Commitlog, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { log, compression = 'none' } = options;
  return withConnectedLog({ connection: connectionOf(options, invocation), log, compression }, invocation, run);
}

/**
 * Runs an operation that has nothing to clean up. A signal ends the command at once. Open requests
 * end with the process: closing a client does not cancel those of `logs` and `groups`.
 */
export function withRequests(
  options: ConnectionOptions,
  invocation: Invocation,
  run: (client: Commitlog) => Promise<void>,
): Promise<void> {
  return withClient(options, invocation, (client, signal) => untilAborted(run(client), signal));
}

/** Like {@link withRequests}, but after a signal the error says that the outcome is unknown. */
export function withChange(
  options: ConnectionOptions,
  invocation: Invocation,
  run: (client: Commitlog) => Promise<void>,
): Promise<void> {
  return withClient(options, invocation, (client, signal) => awaitChange(run(client), signal));
}

/**
 * Runs an operation with a client that needs no access to the records of `default`. The operation
 * must end after a signal. The client stays open until then, so that cursors can be saved.
 */
export function withClient(
  options: ConnectionOptions,
  invocation: Invocation,
  run: (client: Commitlog, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const client = { connection: connectionOf(options, invocation), log: 'default', lazy: true };
  return withConnectedLog(client, invocation, run);
}

/**
 * Runs an operation with a client of a log, and closes the client.
 *
 * @throws CommandError `interrupted` if a signal ended the operation; CommitlogError
 */
export async function withConnectedLog(
  {
    connection,
    ...settings
  }: { readonly connection: Connection } & Pick<ConnectSettings, 'log' | 'lazy' | 'compression'>,
  { world }: Invocation,
  run: (log: Commitlog, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { servers, tls, deadlineMs } = connection;
  const signal = world.interruption();
  // Loaded on demand: most commands never need it.
  const { connect } = await import('@commitlog/client');
  try {
    const connecting = connect({ servers, deadlineMs, ...settings, ...(tls ? { tls } : { insecure: true }) });
    const log = await unlessAborted(connecting, signal);
    if (log === undefined) {
      // A connection attempt cannot be cancelled.
      connecting.then((late) => late.close()).catch(() => {});
      throw signal.reason;
    }
    try {
      await run(log, signal);
    } finally {
      await log.close();
    }
  } catch (error) {
    // The operation's own message may say more.
    if (!(error instanceof CommandError && error.code === 'interrupted')) requireGoing(signal);
    throw error;
  }
}
