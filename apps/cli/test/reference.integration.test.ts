import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { typed } from './command-line.js';

const page = fileURLToPath(new URL('../../../docs/reference/commands.md', import.meta.url));

const helpOf = async (path: readonly string[]): Promise<string> => (await typed([...path, '--help'])).out;

/** The paths of all commands, in the order of the help texts. */
async function commandsBelow(path: readonly string[]): Promise<string[][]> {
  const [, list = ''] = /^Commands:\n((?: .*\n)+)/m.exec(await helpOf(path)) ?? [];
  // `help` would repeat the help of each command.
  const names = [...list.matchAll(/^ {2}(?!help\b)(\w[\w-]*)/gm)].map(([, name]) => [...path, name!]);
  const nested = await Promise.all(names.map(commandsBelow));
  return names.flatMap((name, at) => (nested[at]!.length === 0 ? [name] : nested[at]!));
}

const codeBlock = (text: string): string => `\`\`\`\n${text.trim()}\n\`\`\`\n`;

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

/** The help of a command, without the parts that the top of the page has. */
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
  return `## commitlog ${path.join(' ')}\n\n${codeBlock(own)}`;
}

it('docs/reference/commands.md has the help of every command (`vitest run -u` writes it)', async () => {
  const commands = (await commandsBelow([])).filter(([name]) => name !== 'agent');
  expect(commands.length).toBeGreaterThan(25);
  const connection = await connectionHelp();
  const parts = [
    '# Commands\n\nThis page has the output of `commitlog COMMAND --help`. Every command also accepts the options of\n' +
      '`commitlog` itself. The [settings](settings.md) of `commitlog agent` have their own page.\n',
    codeBlock(await helpOf([])),
    '## Connection flags\n\nA command with `[connection]` in its usage also accepts these flags:\n',
    codeBlock(`Options:\n${connection.flags}${connection.variables}`),
    ...(await Promise.all(commands.map((path) => sectionOf(path, connection)))),
  ];
  await expect(parts.join('\n')).toMatchFileSnapshot(page);
});
