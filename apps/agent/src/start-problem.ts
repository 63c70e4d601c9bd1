import { addressText } from '@commitlog/cluster';
import { flagOf } from './configuration/names.js';
import type { Configuration } from './configuration/settings.js';

interface SystemError {
  readonly code?: string;
  readonly path?: string;
  readonly address?: string;
  /** Absent for port 0. */
  readonly port?: number;
  readonly hostname?: string;
}

/** Each listener, with the setting for the address that its clients are told. */
const listeners = {
  listen: 'advertise',
  'admin-addr': undefined,
  'external.listen': 'external.advertise',
  'http.addr': undefined,
  'kafka.listen': 'kafka.advertise',
  'kafka.external-listen': 'kafka.external-advertise',
} as const;

type Listener = keyof typeof listeners;

/** Why a node cannot start, and what to do, in one sentence for its operator. */
export function startProblem(error: unknown, configuration: Configuration): string {
  const { code, path, port, hostname } = error as SystemError;
  const { 'data-dir': dataDir } = configuration;
  const setting = listenerOf(error as SystemError, configuration);
  const listen = configuration[setting]!;
  const address = addressText(listen);
  const advertise = listeners[setting];
  const place = path ?? dataDir;
  switch (code) {
    case 'EADDRINUSE':
      return `another program already uses the port of ${setting}, ${address}: stop it, or choose another port with ${flagOf(setting)}`;
    case 'EADDRNOTAVAIL':
      return `${setting} is ${address}, which is not an address of this machine: listen on 0.0.0.0:${listen.port}${advertise ? `, and name the address that others connect to with ${flagOf(advertise)}` : ''}`;
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return `the host name ${hostname ?? listen.host} cannot be resolved: correct it, or use an IP address`;
    case 'EROFS':
      return `${place} is on a read-only file system: mount it writable, or choose another directory with --data-dir`;
    case 'ENOTDIR':
    case 'EEXIST':
      return `${place} cannot be a directory, because there is a file in its place: choose another directory with --data-dir`;
    case 'EACCES':
    case 'EPERM':
      if (port === undefined) return `this user has no permission for ${place}: change its owner or mode`;
      return `this user may not use port ${port} of ${setting}: choose a port above 1023`;
    case 'ERR_RAFT_STORAGE':
    case 'corrupt':
      return `${(error as Error).message}. See "A disk is damaged" in docs/recover.md`;
    default:
      return error instanceof Error ? error.message : String(error);
  }
}

/** Listeners may share a port on different hosts. An error has an IP address in place of a name. */
function listenerOf({ address, port = 0 }: SystemError, configuration: Configuration): Listener {
  const withPort = (Object.keys(listeners) as Listener[]).filter((path) => configuration[path]?.port === port);
  return withPort.find((path) => configuration[path]!.host === address) ?? withPort[0] ?? 'listen';
}
