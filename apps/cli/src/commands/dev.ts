import type { Agent, AgentSettings, Logger } from '@commitlog/agent';
import { partitionsMax } from '@commitlog/api';
import { hasErrorCode } from '@commitlog/runtime';
import { type Command, InvalidArgumentError } from 'commander';
import { offerContext } from '../contexts/context-file.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty, portNumber } from '../kinds.js';
import { whenAborted } from '../pause.js';
import { unwritable } from '../small-file.js';
import type { World } from '../world.js';

const portDefault = 7654;
const httpPortDefault = 7656;
const kafkaPortDefault = 9092;

interface DevOptions {
  readonly dataDir: string;
  readonly port: number;
  readonly kafkaAutoCreate: boolean;
  readonly kafkaPartitions: number;
}

export function devCommand(parent: Command, invocation: Invocation): void {
  parent
    .command('dev')
    .description('run one node without certificates, for development on this machine')
    .option('--data-dir <dir>', 'directory for the data, which is kept', nonEmpty, 'commitlog-dev')
    .option('--port <number>', 'port of the node', portNumber, portDefault)
    .option('--no-kafka-auto-create', 'do not create a topic when a Kafka client first uses it')
    .option('--kafka-partitions <number>', 'number of partitions of a new topic', partitionCount, 1)
    .addHelpText(
      'after',
      `
The node listens on 127.0.0.1 and runs until Ctrl-C. The next start continues with the same data. It has no TLS and no access
control: every program on this machine can read and change its data. Records are on one disk only. To run a real cluster, see
docs/start.md, in a clone or in node_modules/commitlog.

It also serves HTTP on port ${httpPortDefault}, and Kafka clients on port ${kafkaPortDefault}. If one of these is in use, it takes another.

Examples:
  commitlog dev
  commitlog dev --port 9000 --data-dir /tmp/test`,
    )
    .action((options: DevOptions) => dev(options, invocation));
}

async function dev(options: DevOptions, { world, pathOf, print }: Invocation): Promise<void> {
  const { dataDir, port, kafkaAutoCreate, kafkaPartitions } = options;
  const signal = world.interruption();
  const dir = pathOf(dataDir);
  const settings: AgentSettings = {
    'node-id': 'dev',
    'data-dir': dir,
    listen: `127.0.0.1:${port}`,
    'admin-addr': '127.0.0.1:0',
    bootstrap: true,
    'bootstrap-wait': '0 s',
    insecure: true,
    'target-voters': 1,
    'gossip.profile': 'local',
    'kafka.auto-create': kafkaAutoCreate,
    'kafka.partitions': kafkaPartitions,
  };
  // Loaded on demand, because it contains a whole server.
  const { createAgent } = await import('@commitlog/agent');
  const failure = new AbortController();
  /** The usual ports that are not available. */
  const taken = new Set([port]);
  const addressFor = (usual: number): string => `127.0.0.1:${taken.has(usual) ? 0 : usual}`;
  const newAgent = (): Agent =>
    createAgent(
      { ...settings, 'http.addr': addressFor(httpPortDefault), 'kafka.listen': addressFor(kafkaPortDefault) },
      { logger: loggerOf(world), onFailed: (error) => failure.abort(error) },
    );
  let agent = newAgent();
  const start = async (): Promise<void> => {
    try {
      await agent.start();
    } catch (error) {
      const usual = [httpPortDefault, kafkaPortDefault].find((each) => !taken.has(each) && isTaken(error, each));
      if (usual === undefined || signal.aborted) throw error;
      taken.add(usual);
      agent = newAgent();
      await start();
    }
  };
  try {
    await Promise.race([start(), whenAborted(signal)]);
    if (signal.aborted) return;
    const { address, adminAddress, httpUrl, kafkaAddress: kafka = '' } = agent;
    const timeline = `http://${adminAddress}/timeline`;
    const page = `${httpUrl}/console`;
    const isCurrent = await offerContext('dev', { servers: address, insecure: 'true' }, world);
    const flags = isCurrent === undefined ? ` --insecure --servers ${address}` : isCurrent ? '' : ' --context dev';
    const json = { address, dataDir: dir, timeline, http: httpUrl, console: page, kafka };
    print({ json, text: welcome({ address, dir, timeline, page, kafka, flags }, world) });
    await whenAborted(AbortSignal.any([signal, failure.signal]));
  } catch (error) {
    throw startError(error, port);
  } finally {
    await agent.stop();
  }
  if (failure.signal.aborted) throw failed((failure.signal.reason as Error).message);
}

function partitionCount(text: string): number {
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= partitionsMax) return Number(text);
  throw new InvalidArgumentError(`Expected a number from 1 to ${partitionsMax}.`);
}

interface Served {
  readonly address: string;
  readonly dir: string;
  readonly timeline: string;
  /** Address of the console. */
  readonly page: string;
  /** Address for Kafka clients. */
  readonly kafka: string;
  /** The flags with which commands connect to the server. */
  readonly flags: string;
}

function welcome({ address, dir, timeline, page, kafka, flags }: Served, { commandName }: World): string {
  return `Commitlog is running on ${address}, for programs on this machine only. Ctrl-C stops it.

  data      ${dir}
  console   ${page}
  timeline  ${timeline}
  kafka     ${kafka}

Next, in another terminal:

  echo hello | ${commandName} produce${flags}
  ${commandName} consume${flags}
  ${commandName} cluster status${flags}

Or with a client of Kafka:

  kcat -b ${kafka} -t default -C
`;
}

/** Whether another program uses a port. */
function isTaken(error: unknown, port: number): boolean {
  return hasErrorCode(error, 'EADDRINUSE') && (error as { readonly port?: number }).port === port;
}

function startError(error: unknown, port: number): CommandError {
  // Instead of creating a second cluster, an agent refuses if a server answers at its own address.
  if (hasErrorCode(error, 'EADDRINUSE', 'bootstrap-refused')) {
    return failed(`another program uses port ${port}: stop it, or choose another port with --port`, error);
  }
  const { path } = error as { readonly path?: string };
  if (path !== undefined && hasErrorCode(error, 'EEXIST', 'ENOTDIR', 'EACCES', 'EPERM', 'EROFS')) {
    return failed(`${unwritable(error, path).message}. Choose another directory with --data-dir`, error);
  }
  return failed(error instanceof Error ? error.message : String(error), error);
}

function failed(why: string, cause?: unknown): CommandError {
  return new CommandError('agent-failed', `the server cannot run: ${why}`, { cause });
}

/** Prints problems as lines for people. */
function loggerOf({ err }: World): Logger {
  const problem = (_fields: object, message: string): void => err.write(`commitlog: ${message}\n`);
  return {
    debug: () => {},
    info: () => {},
    // The help of the command explains that there is no TLS.
    warn: (fields, message) => (message.startsWith('INSECURE') ? undefined : problem(fields, message)),
    error: problem,
  };
}
