import { type Command, InvalidArgumentError } from 'commander';
import { CommandError } from './errors.js';
import type { World } from './world.js';

const addressDefault = '127.0.0.1:7655';

/** Options of a command that asks the agent on this machine by HTTP. */
export interface AdminAddressOptions {
  readonly adminAddr?: string;
}

export function withAdminAddress(command: Command): Command {
  return command.option(
    '--admin-addr <host:port>',
    `the node's setting admin-addr (default: COMMITLOG_ADMIN_ADDR, or ${addressDefault})`,
    reachable,
  );
}

/** @throws CommandError `usage` */
export function adminAddressOf(
  { adminAddr }: AdminAddressOptions,
  { environment }: Pick<World, 'environment'>,
): string {
  if (adminAddr !== undefined) return adminAddr;
  const written = environment.COMMITLOG_ADMIN_ADDR || addressDefault;
  try {
    return reachable(written);
  } catch (error) {
    throw new CommandError('usage', `COMMITLOG_ADMIN_ADDR is "${written}". ${(error as Error).message}`);
  }
}

/** Returns the address at which to reach a server that listens here, or on all addresses. */
function reachable(text: string): string {
  const [, host, port] = /^(\[[0-9A-Fa-f:.]+\]|[^\s:[\]/@?#]*):(\d{1,5})$/.exec(text.trim()) ?? [];
  if (host === undefined || Number(port) > 65_535) {
    throw new InvalidArgumentError('Expected host:port, such as 127.0.0.1:7655.');
  }
  return `${['', '*', '0.0.0.0', '[::]'].includes(host) ? '127.0.0.1' : host}:${port}`;
}
