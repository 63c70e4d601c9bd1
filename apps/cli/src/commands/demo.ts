import { sizeText } from '@commitlog/runtime/internal';
import type { Command } from 'commander';
import { offerContext } from '../contexts/context-file.js';
import { type DemoAudience, type DemoOutcome, runDemo } from '../demo/demo.js';
import { inFlight } from '../demo/failover.js';
import { type Onlooker, timelineOf, waitMsMax } from '../demo/onlooker.js';
import { readTextFile } from '../demo/text-file.js';
import { exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { writeEnvironment } from '../local-cluster/environment-file.js';
import type { LocalCluster } from '../local-cluster/local-cluster.js';
import { whenAborted } from '../pause.js';
import { count, duration, some } from '../presentation/quantity.js';
import { table } from '../presentation/table.js';

interface DemoOptions {
  readonly keep?: boolean;
  readonly ui?: boolean;
}

export function demoCommand(parent: Command, invocation: Invocation): void {
  parent
    .command('demo')
    .description('start a cluster of three nodes on this machine, kill its leader, and check that no record is lost')
    .argument('[file]', 'file to append, up to 64 MB (default: a sample text)')
    .option('--keep', 'leave the cluster running and print the next commands')
    .option('--ui', 'print a link to a live view for the browser, wait until it is open, and keep running until Ctrl-C')
    .addHelpText(
      'after',
      `
The demo starts three nodes with TLS and access control, appends the text line by line, reads it from a follower and compares,
kills the leader (SIGKILL) during appends, and counts lost and duplicated records. It uses loopback ports and a temporary directory,
which it removes at the end.

With --ui, the demo continues once the page is open. With --json, the link is printed on standard error.

With --json, the last line is { readyMs, records, identical, leaderKilled, writesPausedMs, lost, duplicated }. Exit status 1 if the text
was changed, or a record was lost or duplicated.

Examples:
  commitlog demo
  commitlog demo /var/log/syslog --json
  commitlog demo --ui
  commitlog demo --keep`,
    )
    .action((file: string | undefined, options: DemoOptions) => demo(file, options, invocation));
}

async function demo(named: string | undefined, options: DemoOptions, invocation: Invocation): Promise<void> {
  const { keep = false, ui = false } = options;
  const { world, pathOf, format } = invocation;
  const text = await readTextFile(named === undefined ? world.demoText : pathOf(named), world);
  // From here on, signals are handled here: processes and files have to be removed.
  world.interruption();
  const temporary = await world.makeTemporaryDirectory(keep);
  let isKept = false;
  try {
    const { path: dir } = temporary;
    const tell = (line: string): void => {
      if (format === 'table') world.out.write(line);
    };
    const source = named ?? 'a sample text';
    tell('A cluster of three processes on this machine, with mutual TLS and access control.\n\n');
    const story = new Story({ source, bytes: text.length, dir }, tell);
    const onlooker = ui ? { onlooker: onlookerOf(invocation) } : {};
    const outcome = await runDemo({ text, dir, isKept: keep, ...onlooker }, story, world);
    if (!isAsItShouldBe(outcome)) invocation.status = exitStatus.negative;
    isKept = keep;
    if (keep) await tellHowToGoOn(story.cluster!, tell, invocation);
    else await temporary.remove();
    if (!keep) tell(`  stopped    3 processes, and deleted ${dir}\n`);
    const kept = keep
      ? { dir, environment: story.cluster!.layout.environment, processes: processesOf(story.cluster!) }
      : {};
    if (format !== 'table') invocation.print({ json: { ...outcome, ...kept }, text: '' });
  } finally {
    if (!isKept) await temporary.remove();
  }
}

function isAsItShouldBe({ identical, leaderKilled, lost, duplicated }: DemoOutcome): boolean {
  return identical && leaderKilled && lost === 0 && duplicated === 0;
}

/** Prints the link for the browser: on standard error if standard output is for JSON. */
function onlookerOf({ world, format }: Invocation): Onlooker {
  const output = format === 'table' ? world.out : world.err;
  return {
    invite: (link) =>
      output.write(`  watch      ${link}

             Open this link in a browser. The demo continues when the page shows all three nodes, when you press Enter, or after ${waitMsMax / 1000} s.

`),
    untilSeen: async (signal) => {
      output.write(`
  open       the page still shows the two running nodes. Press Ctrl-C to stop them; the page keeps its content

`);
      await whenAborted(signal);
    },
  };
}

/** Prints each step when it has happened. */
class Story implements DemoAudience {
  cluster: LocalCluster | undefined;
  readonly #text: { readonly source: string; readonly bytes: number; readonly dir: string };
  readonly #tell: (line: string) => void;

  constructor(text: { source: string; bytes: number; dir: string }, tell: (line: string) => void) {
    this.#text = text;
    this.#tell = tell;
  }

  ready: DemoAudience['ready'] = (cluster, leader, readyMs) => {
    this.cluster = cluster;
    const rows = cluster.nodes.map((node) => [
      node.nodeId,
      node.address,
      String(node.process.pid),
      node === leader ? 'leader' : 'follower',
    ]);
    const columns = ['node', 'address', 'process', 'role'];
    this.#say('ready', `in ${duration(readyMs)}, with new certificates, in ${this.#text.dir}`);
    this.#tell(`\n${table(columns, rows)}\n`);
  };

  appended: DemoAudience['appended'] = (lines, ms) => {
    const { source, bytes } = this.#text;
    this.#say(
      'appended',
      `${source}: ${some(lines, 'line')}, ${sizeText(bytes)}, stored by at least 2 of 3 nodes in ${duration(ms)}`,
    );
  };

  readBack: DemoAudience['readBack'] = ({ nodeId }, isIdentical, ms) => {
    const verdict = isIdentical ? 'identical' : 'NOT identical';
    this.#say('read back', `from follower ${nodeId}, as a read-only client, in ${duration(ms)}: ${verdict}`);
  };

  killed: DemoAudience['killed'] = (leader, next, pausedMs) => {
    this.#say('killed', `leader ${leader.nodeId} with SIGKILL, during ${inFlight} concurrent appends`);
    this.#say('paused', `for ${duration(pausedMs)}, until ${next.nodeId} was elected and acknowledged the next append`);
  };

  counted: DemoAudience['counted'] = ({ records, lost, duplicated }) => {
    this.#say(
      'counted',
      `${count(records)} records acknowledged; lost: ${count(lost)}, duplicated: ${count(duplicated)}`,
    );
  };

  restarted: DemoAudience['restarted'] = ({ nodeId }, ms) => {
    this.#say('restarted', `${nodeId} in ${duration(ms)}`);
  };

  #say(what: string, words: string): void {
    this.#tell(`  ${what.padEnd(9)}  ${words}\n`);
  }
}

async function tellHowToGoOn(
  cluster: LocalCluster,
  tell: (line: string) => void,
  { world }: Invocation,
): Promise<void> {
  const { commandName } = world;
  const { environment, dir } = cluster.layout;
  await writeEnvironment(cluster, 'admin', world);
  const { servers, tls } = cluster.connection('admin');
  const { ca, cert, key } = tls!;
  const context = { servers: servers.join(','), 'tls-ca': ca, 'tls-cert': cert, 'tls-key': key };
  const isSaved = (await offerContext('demo', context, world)) !== undefined;
  const processes = processesOf(cluster).join(' ');
  const commands = [
    [`. ${environment}`, 'set the address and your certificate'],
    [`${commandName} cluster status`, 'show its health'],
    [`echo hello | ${commandName} produce`, 'append a record'],
    [`${commandName} consume --last 10`, 'print the last ten records'],
    [`${commandName} bench both --log default`, 'measure it'],
    [`kill ${processes}; rm -r ${dir}`, 'stop and delete it'],
  ];
  const width = Math.max(...commands.map(([command]) => command!.length));
  tell(`\nThe cluster keeps running. Next commands:\n\n`);
  for (const [command, what] of commands) tell(`  ${command!.padEnd(width)}  ${what}\n`);
  if (isSaved) tell(`\nIn other terminals, \`${commandName} context use demo\` sets address and certificate.\n`);
  tell(`\nTo watch the nodes, open this page in a browser:\n\n  ${timelineOf(cluster.nodes)}\n`);
}

function processesOf({ nodes }: LocalCluster): number[] {
  return nodes.map(({ process }) => process.pid);
}
