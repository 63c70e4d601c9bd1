import { addressText } from '@commitlog/cluster/internal';
import { flagOf } from './configuration/names.js';
import type { Configuration } from './configuration/settings.js';

interface SystemError {
  readonly code?: string;
  readonly syscall?: string;
  readonly path?: string;
  readonly port?: number;
  readonly hostname?: string;
}

/** Why a node cannot start, and what to do, in one sentence for its operator. */
export function startProblem(error: unknown, configuration: Configuration): string {
  const { code, path, port, hostname } = error as SystemError;
  const { 'data-dir': dataDir } = configuration;
  const others = (['admin-addr', 'external.listen', 'http.addr'] as const).filter(
    (path) => configuration[path]?.port === port,
  );
  const setting = port === undefined || port === configuration.listen.port ? 'listen' : (others[0] ?? 'listen');
  const listen = configuration[setting]!;
  const address = addressText(listen);
  const advertise = flagOf(setting === 'external.listen' ? 'external.advertise' : 'advertise');
  const place = path ?? dataDir;
  switch (code) {
    case 'EADDRINUSE':
      return `another program already uses the port of ${setting}, ${address}: stop it, or choose another port with ${flagOf(setting)}`;
    case 'EADDRNOTAVAIL':
      return `${setting} is ${address}, which is not an address of this machine: listen on 0.0.0.0:${listen.port}, and name the address that others connect to with ${advertise}`;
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
