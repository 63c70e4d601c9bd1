import { shellWord } from '@commitlog/runtime/internal';
import type { Command } from 'commander';

/*
 * Messages advise commands, and many come from the server or the SDK, which do not know how the
 * user has connected. So a message names only the command and its arguments, and this file adds
 * the rest when the message is printed.
 *
 * A message puts the command in backticks, or at the end of a line after a colon. It quotes names
 * with `shellWord`, and has a placeholder in capitals for each value that the user must choose.
 */

/**
 * The flags that choose a cluster, a bucket or a directory. None takes a secret: keys are in files
 * or in the environment.
 */
const carriedFlag = /^--(cwd|context|servers|insecure|tls-.*|s3-.*|ca-dir)$/;

/** How the user has called this program. */
export interface Call {
  readonly program: Command;
  /** Such as `npx commitlog`. */
  readonly commandName: string;
  /** The words of each flag that advice carries over, by its long name. */
  readonly flags: ReadonlyMap<string, readonly string[]>;
}

/** The flags of a parsed command that advice carries over. */
export function carriedFlags(command: Command | null): Call['flags'] {
  if (command === null) return new Map();
  const flags = new Map(carriedFlags(command.parent));
  for (const option of command.options) {
    const [flag = '', name] = [option.long, option.attributeName()];
    if (!carriedFlag.test(flag) || command.getOptionValueSource(name) !== 'cli') continue;
    flags.set(flag, option.isBoolean() ? [flag] : [flag, String(command.getOptionValue(name))]);
  }
  return flags;
}

const word = String.raw`(?:[\w@%+=:,./-]|'[^'\n]*'|\\'|\$'(?:[^'\\\n]|\\.)*')+`;
/** Users' text: the rows of tables and facts, which are indented, and names in double quotes. */
const usersText = '^  .*|(?<=^|[ (])".*?"(?=$|[ .,:;)])';
const advised = String.raw`(?<=^|\x60|[:|] +)commitlog((?: ${word})+)(?=$|\x60| \|)`;
const usersTextOrCommand = new RegExp(`${usersText}|${advised}`, 'gm');

/** Completes each command in a text, so that it can be run as printed. */
export function makeRunnable(text: string, call: Call): string {
  return text.replaceAll(usersTextOrCommand, (found: string, words: string | undefined) =>
    words === undefined ? found : completed(words.match(new RegExp(word, 'g'))!, call),
  );
}

function completed(words: readonly string[], { program, commandName, flags }: Call): string {
  const accepted = flagsOf(program, words);
  const added = [...flags].filter(([flag]) => accepted.includes(flag) && !words.includes(flag));
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const addedWords = added.flatMap(([, flagWords]) => flagWords.map(shellWord));
  return [commandName, ...words.slice(0, end), ...addedWords, ...words.slice(end)].join(' ');
}

/** The flags of a command, and of the subcommands that these words name. */
function flagsOf(command: Command, [name, ...rest]: readonly string[]): string[] {
  const child = command.commands.find((each) => each.name() === name);
  return [...command.options.flatMap(({ long }) => long ?? []), ...(child ? flagsOf(child, rest) : [])];
}
