import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { typed } from './command-line.js';
import { allBelow, parser } from './command-tree.js';

const page = fileURLToPath(new URL('../../../docs/reference/commands.md', import.meta.url));
const snapshot = fileURLToPath(new URL('help.snapshot.txt', import.meta.url));

const helpOf = async (path: readonly string[]): Promise<string> => (await typed([...path, '--help'])).out;

const pathOf = (command: Command): string[] => (command.parent ? [...pathOf(command.parent), command.name()] : []);

/** All commands for users, also those that the help does not list. */
const leaves = allBelow(parser()).filter((command) => command.commands.length === 0 && command.name() !== 'complete');

/** Their paths. The help of `agent` is the list of settings, which has its own test. */
const commands = leaves.map(pathOf).filter(([name]) => name !== 'agent');

/** The parts of a help text that all commands which connect to a cluster have. */
interface ConnectionHelp {
  readonly flags: string;
  readonly variables: string;
}

/** A command with a long flag wraps them differently. */
const connectionFlags = /^ {2}--context .*?^ {2}--deadline .*?\)\n/ms;

async function connectionHelp(): Promise<ConnectionHelp> {
  const help = await helpOf(['produce']);
  const [flags] = connectionFlags.exec(help)!;
  const [variables] = /\nEnvironment variables for these flags:.*?\.\n/s.exec(help)!;
  return { flags, variables };
}

/** The help of a command, without the parts that the top of the snapshot has. */
async function sectionOf(path: readonly string[], { flags, variables }: ConnectionHelp): Promise<string> {
  const help = await helpOf(path);
  const [found = ''] = connectionFlags.exec(help) ?? [];
  const connects = found.replaceAll(/\s+/g, ' ') === flags.replaceAll(/\s+/g, ' ');
  const own = help
    .replace(/\nGlobal Options:\n(?: .*\n)+/, '')
    .replace(/^ {2}-h, --help .*\n/m, '')
    .replace(connects ? found : '', '')
    .replace(variables, '')
    .replace(/\nOptions:\n(?! )/, '')
    .replace('[options]', connects ? '[connection] [options]' : '[options]');
  return `## commitlog ${path.join(' ')}\n\n${own.trim()}\n`;
}

it('help.snapshot.txt has the help of every command (`vitest run -u` writes it)', async () => {
  expect(commands.length).toBeGreaterThan(25);
  const connection = await connectionHelp();
  const parts = [
    await helpOf([]),
    `## [connection]\n\n${connection.flags}${connection.variables}`,
    ...(await Promise.all(commands.map((path) => sectionOf(path, connection)))),
  ];
  await expect(parts.join('\n')).toMatchFileSnapshot(snapshot);
});

const introduction = `# Commands

This page lists every command. \`commitlog COMMAND --help\` prints its flags and examples, and
\`commitlog agent\` takes the [settings](settings.md) of a node.

\`commitlog --help\` leaves out four of them: \`import\` and \`log adopt\` are for migrations, \`tail\` is
short for \`consume --last 10 --format line\`, and \`acl check\` is \`acl explain\` without the reason.

| command | purpose |
|---|---|
`;

it('docs/reference/commands.md lists every command (`vitest run -u` writes it)', async () => {
  const rows = leaves.map((command) => {
    // Markdown would take a placeholder such as <name> for an HTML tag.
    const purpose = command.description().replaceAll('<', '\\<');
    return `| \`${pathOf(command).join(' ')}\` | ${purpose} |\n`;
  });
  await expect(introduction + rows.join('')).toMatchFileSnapshot(page);
});

it('the help has four headings, and leaves out rare and duplicate commands', async () => {
  const headings = (await helpOf([])).match(/^\w.*:$/gm);
  expect(headings).toEqual([
    'Options:',
    'Get started:',
    'Use logs:',
    'Run a cluster:',
    'Control access:',
    'Exit status:',
  ]);
  const unlisted: string[] = [];
  for (const path of commands) {
    const list = await helpOf(path.slice(0, -1));
    if (!list.includes(`\n  ${path.at(-1)} `)) unlisted.push(path.join(' '));
  }
  expect(unlisted).toEqual(['tail', 'import', 'log adopt', 'acl check']);
});
