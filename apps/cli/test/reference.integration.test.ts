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

it('docs/reference/commands.md has the help of every command (`vitest run -u` writes it)', async () => {
  const commands = (await commandsBelow([])).filter(([name]) => name !== 'agent');
  expect(commands.length).toBeGreaterThan(25);
  const sections = await Promise.all(
    commands.map(async (path) => {
      const text = (await helpOf(path)).replace(/\nGlobal Options:\n(?: .*\n)+/, '').trim();
      return `## commitlog ${path.join(' ')}\n\n\`\`\`\n${text}\n\`\`\`\n`;
    }),
  );
  const overview = (await helpOf([])).trim();
  const start =
    '# Commands\n\nThis page has the output of `commitlog COMMAND --help`. Every command also accepts the options of\n' +
    '`commitlog` itself. The [settings](settings.md) of `commitlog agent` have their own page.\n\n' +
    `\`\`\`\n${overview}\n\`\`\`\n`;
  await expect([start, ...sections].join('\n')).toMatchFileSnapshot(page);
});
