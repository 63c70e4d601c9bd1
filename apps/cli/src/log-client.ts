import type { Commitlog, Compression, ConnectSettings, LogHandle, PartitionedLog } from '@commitlog/client';
import { hasErrorCode, untilAborted } from '@commitlog/runtime';
import type { Command } from 'commander';
import { type Connection, type ConnectionOptions, connectionOf, withConnection } from './connection.js';
import { CommandError } from './errors.js';
import type { Invocation } from './invocation.js';
import { nonEmpty } from './kinds.js';
import { findPartitioned } from './log-lists.js';
import { awaitChange, requireGoing, unlessAborted } from './pause.js';

export interface LogClientOptions extends ConnectionOptions {
  readonly log: string;
  readonly compression?: Compression;
}

/** Adds the flags of every command that appends or reads. */
export function withLogFlags(command: Command): Command {
  return withConnection(command.option('--log <name>', 'name of the log', nonEmpty, 'default'));
}

/** Opens a client, which is closed when the operation ends. */
type Connect = (settings: Pick<ConnectSettings, 'lazy' | 'compression'>) => Promise<Commitlog>;

/** What the name in `--log` stands for. */
export interface Target {
  readonly name: string;
  readonly client: Commitlog;
  readonly log: LogHandle;
  /** Absent for a plain log. */
  readonly partitioned?: PartitionedLog<Uint8Array> | undefined;
}

/** Runs an operation with a log or a partitioned log. */
export function withTarget(
  options: LogClientOptions,
  invocation: Invocation,
  run: (target: Target, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { log: name, compression = 'none' } = options;
  return withConnect(connectionOf(options, invocation), invocation, async (connect, signal) => {
    const client = await connect({ lazy: true, compression });
    const target = await openTarget(client, name, signal).catch(async (error: unknown) => {
      if (!hasErrorCode(error, 'PERMISSION_DENIED')) throw error;
      // A user with the permission for only some partitions may still append their keys.
      if ((await untilAborted(findPartitioned(client.logs, name), signal)) === undefined) throw error;
      return { name, client, log: client.log(name), partitioned: await untilAborted(client.partitioned(name), signal) };
    });
    await run(target, signal);
  });
}

/** @throws CommitlogError `UNAVAILABLE`, `LOG_NOT_FOUND`, `PERMISSION_DENIED`, `UNAUTHENTICATED` */
export async function openTarget(client: Commitlog, name: string, signal: AbortSignal): Promise<Target> {
  const log = client.log(name);
  return { name, client, log, partitioned: await untilAborted(log.locate(), signal) };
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
  return withConnect(connectionOf(options, invocation), invocation, async (connect, signal) =>
    run(await connect({ lazy: true }), signal),
  );
}

/**
 * Runs an operation that opens its own clients, and closes them.
 *
 * @throws CommandError `interrupted` if a signal ended the operation; CommitlogError
 */
export async function withConnect(
  { servers, tls, deadlineMs, isPatient, zone }: Connection,
  { world }: Invocation,
  run: (connect: Connect, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const signal = world.interruption();
  // Loaded on demand: most commands never need it.
  const sdk = await import('@commitlog/client');
  const clients: Commitlog[] = [];
  const connect: Connect = async (settings) => {
    // The SDK's default is the same time.
    const deadline = isPatient ? {} : ({ deadline: `${deadlineMs}ms` } as const);
    const connecting = sdk.connect({
      servers,
      zone,
      ...deadline,
      ...settings,
      ...(tls ? { tls } : { insecure: true }),
    });
    const client = await unlessAborted(connecting, signal);
    if (client === undefined) {
      // A connection attempt cannot be cancelled.
      connecting.then((late) => late.close()).catch(() => {});
      throw signal.reason;
    }
    clients.push(client);
    return client;
  };
  try {
    try {
      await run(connect, signal);
    } finally {
      await Promise.all(clients.map((client) => client.close()));
    }
  } catch (error) {
    // The operation's own message may say more.
    if (!(error instanceof CommandError && error.code === 'interrupted')) requireGoing(signal);
    throw error;
  }
}
