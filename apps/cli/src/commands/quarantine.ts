import type { DecidedFinding, QuarantineAction, QuarantinedLog } from '@commitlog/agent';
import { shellArgument, shellWord } from '@commitlog/runtime/internal';
import type { Command } from 'commander';
import { CommandError, exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { count, moment } from '../presentation/quantity.js';

/** What is in quarantine in a data directory. */
interface Report {
  readonly findings: readonly DecidedFinding[];
  readonly isOnlyNode: boolean;
  /** Only if the whole directory is in quarantine, and the node has started since. */
  readonly logs: readonly QuarantinedLog[] | undefined;
}

const actions: Readonly<Record<QuarantineAction, string>> = {
  discard: 'move the data in quarantine to <dir>/set-aside, and copy it from the other nodes',
  accept: 'use the data in quarantine as it is; acknowledged records that it lacks may be lost',
};
const dirHelp = 'data directory of a node, which may be running';
/** Maximum number of logs in a list for people. */
const shownMax = 20;

export function quarantineCommands(program: Command, invocation: Invocation): void {
  const quarantine = program
    .command('quarantine')
    .helpCommand(false)
    .description("decide about a node's data that may lack records, or conflicts with the cluster's");
  quarantine
    .command('show')
    .description('list what is in quarantine, and why; exits with 1 if anything is')
    .argument('<dir>', dirHelp)
    .action(async (dir: string) => {
      const report = await reportOn(dir, undefined, invocation);
      invocation.print({ json: report, text: inWords(dir, report) });
      if (report.findings.length > 0) invocation.status = exitStatus.negative;
    });
  for (const action of ['discard', 'accept'] as const) {
    quarantine
      .command(action)
      .description(actions[action])
      .argument('<dir>', dirHelp)
      .action(async (dir: string) => {
        const report = await reportOn(dir, action, invocation);
        invocation.print({ json: report, text: inWords(dir, report) });
      });
  }
}

/** @param action is stored for all findings first */
async function reportOn(
  named: string,
  action: QuarantineAction | undefined,
  { world, pathOf }: Invocation,
): Promise<Report> {
  // Loaded late: the agent's package takes longer to load than all others together.
  const agent = await import('@commitlog/agent');
  const path = pathOf(named);
  const refuse = (code: 'unreadable-file' | 'unwritable-file') => (cause: Error) => {
    throw new CommandError(code, `cannot use ${path} as a data directory: ${cause.message}`, { path, cause });
  };
  const unreadable = refuse('unreadable-file');
  if ((await agent.readIdentity(path, world).catch(unreadable)) === undefined) {
    throw new CommandError('wrong-file', `${path} has no file IDENTITY: name the data-dir of an agent`, { path });
  }
  const findings = await agent.readQuarantine(path, world).catch(unreadable);
  const logs = await agent.readQuarantinedLogs(path, world).catch(unreadable);
  const isOnlyNode = await agent.isOnlyNode(path, findings, world).catch(unreadable);
  if (action === undefined) return { findings, isOnlyNode, logs };
  if (action === 'discard' && isOnlyNode) {
    const message = `${path} belongs to the only node of its cluster, so there is no other node to copy the data from. To continue with the records that are left, run: commitlog quarantine accept ${shellArgument(named)}`;
    throw new CommandError('usage', message, { path });
  }
  const decided = await agent.decideQuarantine(path, action, world).catch(refuse('unwritable-file'));
  return { findings: decided, isOnlyNode, logs };
}

function inWords(dir: string, report: Report): string {
  const { findings } = report;
  if (findings.length === 0) return `Nothing is in quarantine in ${dir}.\n`;
  const found = findings.map(({ foundMs, message }) => `${moment(foundMs)}  ${message}`);
  const action = findings.every((each) => each.action !== undefined) ? findings[0]!.action : undefined;
  const next =
    action === undefined
      ? advice(dir, report)
      : [`Decided: ${action}. The node does this within seconds, or at its next start.`];
  const isWhole = findings.some(({ scope }) => scope === 'directory');
  const logs = !isWhole ? [] : action === 'discard' ? discardedLogs(dir, report) : shortenedLogs(report);
  return [...found, '', ...logs, ...next, ''].join('\n');
}

function advice(dir: string, { findings, isOnlyNode }: Report): string[] {
  const isJournalLoss = findings.some((finding) => finding.isJournalLoss);
  const section = isJournalLoss ? 'The journal is missing or damaged' : 'A node was started from an older copy';
  const choices = isOnlyNode
    ? [
        'This is the only node of its cluster, so no other node has the missing records.',
        `To continue with the records that are left:  commitlog quarantine accept ${shellArgument(dir)}`,
      ]
    : [
        'The node does not use this data. It may have records that no other node has.',
        `If the cluster works without this data:  commitlog quarantine discard ${shellArgument(dir)}`,
        `If most nodes are in quarantine:         commitlog quarantine accept ${shellArgument(dir)}`,
      ];
  return [...choices, `See "${section}" in docs/recover.md.`];
}

function shortenedLogs({ logs, isOnlyNode }: Report): string[] {
  if (logs === undefined) return ['The node lists its logs here when it starts.', ''];
  const lines = logs.map(
    (log) => `${lineOf(log)}${log.hasOtherReplica || isOnlyNode ? '' : ', and has no other replica'}`,
  );
  return ['These logs may lack their last records on this node:', ...firstOf(lines), ''];
}

function discardedLogs(dir: string, { logs }: Report): string[] {
  const setAside = `${dir}/set-aside`;
  const rescue = `Get their records with \`commitlog restore ${shellWord(setAside)} DIR --node-id ID\``;
  if (logs === undefined) return [`When the node starts, it logs which logs have no other replica. ${rescue}.`, ''];
  const lines = logs.filter(({ hasOtherReplica }) => !hasOtherReplica).map(lineOf);
  return lines.length === 0 ? [] : [`These logs have no other replica, and stop. ${rescue}:`, ...firstOf(lines), ''];
}

function lineOf({ name, endOffset }: QuarantinedLog): string {
  return `  ${name} ${endOffset === undefined ? 'cannot be read' : `ends at offset ${count(endOffset)}`}`;
}

function firstOf(lines: readonly string[]): readonly string[] {
  if (lines.length <= shownMax) return lines;
  return [...lines.slice(0, shownMax), `  and ${count(lines.length - shownMax)} more, which --json lists`];
}
