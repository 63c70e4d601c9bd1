import type { Commitlog, Compression, ConnectSettings, Logs } from '@commitlog/client';
import type { Command } from 'commander';
import { type Connection, type ConnectionOptions, connectionOf, withConnection } from './connection.js';
import type { Invocation } from './invocation.js';
import { nonEmpty } from './kinds.js';
import { requireGoing, unlessAborted } from './pause.js';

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

/** Runs an operation on the logs of a cluster. */
export function withLogs(
  options: ConnectionOptions,
  invocation: Invocation,
  run: (logs: Logs) => Promise<void>,
): Promise<void> {
  return withClient(options, invocation, (client) => run(client.logs));
}

/**
 * Runs an operation with a client that needs no access to the records of `default`. A signal closes
 * the client, which ends its requests.
 */
export function withClient(
  options: ConnectionOptions,
  invocation: Invocation,
  run: (client: Commitlog, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  return withGroupClient(options, invocation, (client, signal) => {
    signal.addEventListener('abort', () => void client.close(), { once: true });
    return run(client, signal);
  });
}

/** Like {@link withClient}, but the client stays open after a signal, so that cursors are saved. */
export function withGroupClient(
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
    requireGoing(signal);
    throw error;
  }
}
