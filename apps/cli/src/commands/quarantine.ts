import type { DecidedFinding, QuarantineAction } from '@commitlog/agent';
import type { Command } from 'commander';
import { CommandError, exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { moment } from '../presentation/quantity.js';

const actions: Readonly<Record<QuarantineAction, string>> = {
  discard: 'move the data in quarantine to <dir>/set-aside, and copy it from the other nodes',
  accept: 'use the data in quarantine as it is; acknowledged records that it lacks may be lost',
};
const dirHelp = 'data directory of an agent, which may be running';

export function quarantineCommands(program: Command, invocation: Invocation): void {
  const quarantine = program
    .command('quarantine')
    .helpCommand(false)
    .description("decide about a node's data that is an older copy, or conflicts with the cluster's");
  quarantine
    .command('show')
    .description('list what is in quarantine, and why; exits with 1 if anything is')
    .argument('<dir>', dirHelp)
    .action(async (dir: string) => {
      const findings = await findingsIn(dir, undefined, invocation);
      invocation.print({ json: { findings }, text: inWords(dir, findings) });
      if (findings.length > 0) invocation.status = exitStatus.negative;
    });
  for (const action of ['discard', 'accept'] as const) {
    quarantine
      .command(action)
      .description(actions[action])
      .argument('<dir>', dirHelp)
      .action(async (dir: string) => {
        const findings = await findingsIn(dir, action, invocation);
        invocation.print({ json: { findings }, text: inWords(dir, findings) });
      });
  }
}

/** @param action is stored for all findings first */
async function findingsIn(
  named: string,
  action: QuarantineAction | undefined,
  { world, pathOf }: Invocation,
): Promise<readonly DecidedFinding[]> {
  // Loaded late: the agent's package takes longer to load than all others together.
  const { decideQuarantine, readIdentity, readQuarantine } = await import('@commitlog/agent');
  const path = pathOf(named);
  const refuse = (code: 'unreadable-file' | 'unwritable-file') => (cause: Error) => {
    throw new CommandError(code, `cannot use ${path} as a data directory: ${cause.message}`, { path, cause });
  };
  if ((await readIdentity(path, world).catch(refuse('unreadable-file'))) === undefined) {
    throw new CommandError('wrong-file', `${path} has no file IDENTITY: name the data-dir of an agent`, { path });
  }
  if (action === undefined) return await readQuarantine(path, world).catch(refuse('unreadable-file'));
  return await decideQuarantine(path, action, world).catch(refuse('unwritable-file'));
}

function inWords(dir: string, findings: readonly DecidedFinding[]): string {
  if (findings.length === 0) return `Nothing is in quarantine in ${dir}.\n`;
  const found = findings.map(({ foundMs, message }) => `${moment(foundMs)}  ${message}`);
  const next = findings.every(({ action }) => action !== undefined)
    ? [`Decided: ${findings[0]!.action}. The node does this within seconds, or at its next start.`]
    : [
        'The node neither uses nor changes this data. It may have records that no other node has.',
        `If the cluster works without this data:     commitlog quarantine discard ${dir}`,
        `If the disks of most nodes were put back:   commitlog quarantine accept ${dir}`,
        'See "A node was started from an older copy" in docs/recover.md.',
      ];
  return [...found, '', ...next, ''].join('\n');
}
