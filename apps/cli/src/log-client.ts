import type { Commitlog, Compression, ConnectSettings, PartitionedLog } from '@commitlog/client';
import { hasErrorCode, untilAborted } from '@commitlog/runtime';
import type { Command } from 'commander';
import { type Connection, type ConnectionOptions, connectionOf, withConnection } from './connection.js';
import { CommandError } from './errors.js';
import type { Invocation } from './invocation.js';
import { nonEmpty } from './kinds.js';
import { findPartitioned, mayBePartitioned } from './partitioned-logs.js';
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

/** What the name in `--log` stands for. */
export type Target = Commitlog | PartitionedLog<Uint8Array>;

export function isPartitioned(target: Target): target is PartitionedLog<Uint8Array> {
  return 'partitions' in target;
}

/**
 * Runs an operation with a log or a partitioned log. It tries the log first, because that works
 * while the catalog has no leader.
 */
export async function withTarget(
  options: LogClientOptions,
  invocation: Invocation,
  run: (target: Target, signal: AbortSignal) => Promise<void>,
  connection: Connection = connectionOf(options, invocation),
): Promise<void> {
  const { log, compression = 'none' } = options;
  let isConnected = false;
  try {
    await withConnectedLog({ connection, log, compression }, invocation, (client, signal) => {
      isConnected = true;
      return run(client, signal);
    });
  } catch (error) {
    if (isConnected || !mayBePartitioned(error)) throw error;
    await withConnectedLog({ connection, compression, lazy: true }, invocation, async (client, signal) =>
      run(await untilAborted(openPartitioned(client, log, error), signal), signal),
    );
  }
}

/** @param refusal the error of a call for one log. It is thrown if the name is not partitioned */
async function openPartitioned(client: Commitlog, name: string, refusal: unknown): Promise<PartitionedLog<Uint8Array>> {
  if ((await findPartitioned(client.logs, name)) !== undefined) return await client.partitioned(name);
  if (!hasErrorCode(refusal, 'LOG_NOT_FOUND')) throw refusal;
  // A rule may name the log instead of its partitions. Then the denial says what is missing.
  return await client.partitioned(name).catch((error: unknown) => {
    throw hasErrorCode(error, 'PERMISSION_DENIED') ? error : refusal;
  });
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
  const { servers, tls, deadlineMs, isPatient } = connection;
  const signal = world.interruption();
  // Loaded on demand: most commands never need it.
  const { connect } = await import('@commitlog/client');
  try {
    // The SDK's default is the same time.
    const deadline = isPatient ? {} : { deadlineMs };
    const connecting = connect({ servers, ...deadline, ...settings, ...(tls ? { tls } : { insecure: true }) });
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
