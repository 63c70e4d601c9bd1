import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { parseAst } from 'vitest/node';
import { makeRunnable } from '../src/printed-commands.js';
import { packageDirectory } from './command-line.js';
import { allBelow, parser } from './command-tree.js';

const root = join(packageDirectory, '../..');

/** What a user writes for the placeholders that need a certain form. */
const filledIn: Readonly<Record<string, string>> = {
  ...{ N: '3', OFFSET: '0', AGE: '1d', SIZE: '1MiB' },
  ...{ ACTION: 'consume', 'HOST:PORT': 'localhost:7654' },
};

/** The message of the parser, unless it accepts this command line. */
function problemOf(line: string): string[] {
  // These two values are not numbers.
  const words = line
    .replace('--hash 3', '--hash crc32')
    .replace('NEW 3', 'NEW --compact')
    .match(/'[^']*'(?!\S)|\S+/g)!
    .slice(1);
  try {
    parser().parse(
      words.map((word) => filledIn[word] ?? word.replaceAll("'", '')),
      { from: 'user' },
    );
    return [];
  } catch (error) {
    return [`${line}: ${(error as Error).message}`];
  }
}

function helpOf(command: Command): string {
  const parts: string[] = [];
  command.configureOutput({ writeOut: (text) => void parts.push(text) }).outputHelp();
  return parts.join('');
}

const helps = allBelow(parser()).map(helpOf);
const names = parser().commands.map((command) => command.name());
const commandLines = new RegExp(String.raw`\bcommitlog (?:${names.join('|')})\b(?: [\w'"*~/.:,=\\-]+)*`, 'g');

/** A string in the sources. */
interface Literal {
  readonly file: string;
  /** The text around the values. */
  readonly parts: readonly string[];
  /** The source of each `${value}`. */
  readonly values: readonly string[];
}

function literalsIn(file: string): Literal[] {
  const source = readFileSync(join(root, file), 'utf8');
  if (source.search(commandLines) === -1) return [];
  const found: Literal[] = [];
  // oxlint-disable-next-line typescript/no-deprecated -- Vitest does not export its successor
  JSON.stringify(parseAst(source, { lang: 'ts' }), (_, node) => {
    if (node?.type === 'Literal' && typeof node.value === 'string')
      found.push({ file, parts: [node.value], values: [] });
    if (node?.type === 'TemplateLiteral') {
      const parts = node.quasis.map((part: { value: { cooked: string } }) => part.value.cooked);
      const values = node.expressions.map(({ start, end }: { start: number; end: number }) => source.slice(start, end));
      found.push({ file, parts, values });
    }
    return typeof node === 'bigint' ? undefined : node;
  });
  return found;
}

/** The command line prints no messages from these. */
const otherTexts = /^packages\/console\/|\/(completion\/scripts|configuration\/settings|observability\/metrics)\.ts$/;

const sourceFiles = ['apps', 'packages']
  .flatMap((top) => readdirSync(join(root, top)).map((name) => `${top}/${name}/src`))
  .flatMap((src) => readdirSync(join(root, src), { recursive: true }).map((path) => `${src}/${path}`))
  .filter((file) => file.endsWith('.ts') && !otherTexts.test(file));

const onOneLine = (text: string): string => text.replaceAll(/\s+/g, ' ');
const allHelp = onOneLine(helps.join(''));

/** The messages of all packages that name a command. Each value in their `text` is 3. */
const messages = sourceFiles
  .flatMap(literalsIn)
  .map((literal) => ({ ...literal, text: literal.parts.join('3') }))
  .filter(({ text }) => text.search(commandLines) !== -1)
  .filter(({ parts }) => !parts.every((part) => allHelp.includes(onOneLine(part))));

describe('each command in a message of any package', () => {
  it('is accepted by the parser', () => {
    expect(messages.length).toBeGreaterThan(100);
    const problems = messages.flatMap(({ file, text }) =>
      (text.match(commandLines) ?? []).flatMap(problemOf).map((problem) => `${file}: ${problem}`),
    );
    expect(problems).toEqual([]);
  });

  it('is set apart from its sentence, so that it gets the flags of the user', () => {
    const user = { program: parser(), commandName: 'found', flags: new Map() };
    const missed = messages.filter(({ text }) => makeRunnable(text, user).search(commandLines) !== -1);
    expect(missed.map(({ file, text }) => `${file}: ${text}`)).toEqual([]);
  });

  it('names its log, because it would otherwise act on `default`', () => {
    const lines = messages.flatMap(({ text }) => text.match(commandLines) ?? []);
    const withoutLog = /^commitlog ((produce|consume|tail|get)\b(?!.* --log )|log (info|trim)($| -))/;
    expect(lines.filter((line) => withoutLog.test(line))).toEqual([]);
  });

  it('quotes groups, patterns and paths, which may have any character', () => {
    // The names of logs and nodes have no character that is special to a shell.
    const takesAnyText = /commitlog (group|transaction|quota|context|quarantine|backup|restore|log verify)( [\w-]+)* $/;
    const unquoted = messages.flatMap(({ file, parts, values }) =>
      values
        .filter((value, at) => takesAnyText.test(parts[at]!) && !/^shell(Word|Argument)\(/.test(value))
        .map((value) => `${file}: ${value}`),
    );
    expect(unquoted).toEqual([]);
  });
});

it('each example in the help is accepted by the parser', () => {
  const examples = helps.flatMap((help) => help.split(/^Examples?:$/m)[1]?.match(commandLines) ?? []);
  expect(examples.length).toBeGreaterThan(80);
  expect(examples.flatMap(problemOf)).toEqual([]);
});

describe('makeRunnable', () => {
  const flags = new Map([
    ['--servers', ['--servers', 'a:1']],
    ['--ca-dir', ['--ca-dir', 'my ca']],
  ]);
  const runnable = (text: string): string =>
    makeRunnable(text, { program: parser(), commandName: 'npx commitlog', flags });

  it.each([
    ['see `commitlog log list`.', 'see `npx commitlog log list --servers a:1`.'],
    ['Run: commitlog cert revoke 1f\n', "Run: npx commitlog cert revoke 1f --ca-dir 'my ca'\n"],
    ['`commitlog tail --servers b:2`', '`npx commitlog tail --servers b:2`'],
    ['`commitlog group jobs -- -x`', '`npx commitlog group jobs --servers a:1 -- -x`'],
    ["`commitlog group jobs 'a` -- '\\''b'`", "`npx commitlog group jobs 'a` -- '\\''b' --servers a:1`"],
    [
      '`commitlog consume | commitlog produce`',
      '`npx commitlog consume --servers a:1 | npx commitlog produce --servers a:1`',
    ],
  ])('completes %j', (text, expected) => {
    expect(runnable(text)).toBe(expected);
  });

  it.each(['  orders  failed: see `commitlog log list`\n', 'deleted the group "`commitlog log list`"\n'])(
    "leaves the user's text in %j",
    (text) => expect(runnable(text)).toBe(text),
  );
});
