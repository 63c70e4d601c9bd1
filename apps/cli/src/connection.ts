import { type Command, InvalidArgumentError } from 'commander';
import { type Context, contextSettings } from './contexts/context.js';
import { CommandError } from './errors.js';
import type { Invocation } from './invocation.js';
import { addresses, duration, listOf } from './kinds.js';
import type { World } from './world.js';

/** How to connect to a cluster. */
export interface Connection {
  /** `host:port`, at least one. Any server of the cluster can be used. */
  readonly servers: readonly string[];
  /** Absolute paths of PEM files; absent without TLS. */
  readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
  /** Maximum duration of a call, in ms. */
  readonly deadlineMs: number;
  /** The user has set no deadline, so appends wait as long as earlier ones succeed. */
  readonly isPatient?: true;
  /** Reads prefer the replicas in this zone. */
  readonly zone?: string;
}

export interface ConnectionOptions {
  readonly context?: string;
  readonly servers?: string[];
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly insecure?: boolean;
  readonly deadline?: number;
  /** Only commands that read records have this flag. */
  readonly zone?: string;
}

const serversDefault = '127.0.0.1:7654';
const deadlineDefault = '10s';

/** Adds the flags of every command that connects to a cluster. */
export function withConnection(command: Command): Command {
  return command
    .option('--context <name>', 'context to use (default: that of `commitlog context use`)')
    .option(
      '--servers <host:port,…>',
      `nodes of the cluster; one is enough (default: ${serversDefault})`,
      listOf(addresses),
    )
    .option('--tls-ca <file>', 'CA certificates used to verify nodes (PEM)')
    .option('--tls-cert <file>', 'client certificate (PEM)')
    .option('--tls-key <file>', 'private key of the client certificate (PEM)')
    .option('--insecure', 'connect without TLS, to nodes that run with --insecure')
    .option('--deadline <time>', `maximum time to wait for the cluster (default: ${deadlineDefault})`, duration)
    .addHelpText(
      'after',
      '\nEnvironment variables for these flags: COMMITLOG_SERVERS, COMMITLOG_TLS_CA, COMMITLOG_TLS_CERT, COMMITLOG_TLS_KEY,\nCOMMITLOG_INSECURE, COMMITLOG_DEADLINE.',
    );
}

/**
 * Reads flags, environment and context. Flags take precedence, then a context that a flag names,
 * then the environment, then the current context.
 *
 * @throws CommandError `usage` if neither TLS files nor `--insecure` is given, or both
 */
export function connectionOf(options: ConnectionOptions, { world, pathOf, context }: Invocation): Connection {
  const settings = settingsOf(world.environment, context, options.context !== undefined);
  const written = (name: string): string | undefined => settings[name];
  const parsed = <T>(name: string, parse: (text: string) => T, otherwise: string): T => {
    try {
      return parse(written(name) ?? otherwise);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      throw new CommandError('usage', `COMMITLOG_${name} is "${written(name)}". ${error.message}`);
    }
  };
  const { servers, deadline, zone } = options;
  const tls = tlsOf(options, written);
  return {
    servers: servers ?? parsed('SERVERS', addresses, serversDefault),
    deadlineMs: deadline ?? parsed('DEADLINE', duration, deadlineDefault),
    ...(deadline === undefined && written('DEADLINE') === undefined && { isPatient: true }),
    ...(zone !== undefined && { zone }),
    ...(tls && { tls: { ca: pathOf(tls.ca), cert: pathOf(tls.cert), key: pathOf(tls.key) } }),
  };
}

const names = contextSettings.map((name) => name.toUpperCase().replaceAll('-', '_'));
const securityNames = names.filter((name) => name.startsWith('TLS_') || name === 'INSECURE');

/**
 * Refuses a variable whose name differs from one of those above by case, an underscore or a final
 * `S`. If `COMMITLOG_SERVER` were ignored, the command would go to the cluster of the current
 * context. A script may pass such a variable on as the flag, or as the right variable.
 *
 * @throws CommandError `usage`
 */
export function refuseMisspelledVariables(command: Command, environment: World['environment']): void {
  for (const [at, setting] of contextSettings.entries()) {
    const meant = `COMMITLOG_${names[at]}`;
    const option = command.options.find(({ long }) => long === `--${setting}`);
    if (environment[meant] || (option && command.getOptionValue(option.attributeName()) !== undefined)) continue;
    const misspelled = Object.keys(environment).find(
      (name) => environment[name] && /^commit_?log_/i.test(name) && lettersOf(name) === lettersOf(meant),
    );
    if (misspelled === undefined) continue;
    throw new CommandError('usage', `${misspelled} would be ignored: rename it to ${meant}, or unset it`);
  }
}

function lettersOf(name: string): string {
  return name
    .toUpperCase()
    .replace(/^COMMIT_?LOG_/, '')
    .replaceAll('_', '')
    .replace(/S$/, '');
}

/** The settings of environment and context, by the names of the variables without `COMMITLOG_`. */
function settingsOf(
  environment: World['environment'],
  context: Context = {},
  isNamed: boolean,
): Readonly<Record<string, string | undefined>> {
  const fromEnvironment = names.flatMap((name) => {
    const value = environment[`COMMITLOG_${name}`];
    return value ? [[name, value] as const] : [];
  });
  const fromContext = contextSettings.flatMap((setting, at) => {
    const value = context[setting];
    return value === undefined ? [] : [[names[at]!, value] as const];
  });
  const [first, second] = isNamed ? [fromContext, fromEnvironment] : [fromEnvironment, fromContext];
  // Certificates and `insecure` come from one place, so that the two do not contradict each other.
  const hasSecurity = first.some(([name]) => securityNames.includes(name));
  const others = second.filter(([name]) => !(hasSecurity && securityNames.includes(name)));
  return Object.fromEntries([...others, ...first]);
}

const files = [
  ['tlsCa', '--tls-ca', 'TLS_CA'],
  ['tlsCert', '--tls-cert', 'TLS_CERT'],
  ['tlsKey', '--tls-key', 'TLS_KEY'],
] as const;

/**
 * The three TLS files, or `undefined` without TLS. A flag for either choice overrides the
 * environment's choice.
 */
function tlsOf(
  options: ConnectionOptions,
  written: (name: string) => string | undefined,
): Connection['tls'] | undefined {
  const flagged = files.filter(([name]) => options[name] !== undefined);
  if (options.insecure && flagged.length > 0) {
    throw new CommandError('usage', `--insecure and ${flagged[0]![1]} contradict each other: leave one of them out`);
  }
  if (options.insecure) return undefined;
  const [ca, cert, key] = files.map(([name, , variable]) => options[name] ?? written(variable));
  if (flagged.length === 0 && /^(1|true|yes|on)$/i.test(written('INSECURE') ?? '')) {
    if (ca === undefined && cert === undefined && key === undefined) return undefined;
    throw new CommandError(
      'usage',
      'COMMITLOG_INSECURE and COMMITLOG_TLS_… contradict each other: unset one of the two',
    );
  }
  if (ca !== undefined && cert !== undefined && key !== undefined) return { ca, cert, key };
  const missing = files.filter((_, at) => [ca, cert, key][at] === undefined).map(([, flag]) => flag);
  throw new CommandError(
    'usage',
    `${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} missing: servers require mutual TLS. Pass the files, or --insecure for servers that run with --insecure`,
  );
}
