import type { Command, Option } from 'commander';

/** A word that can stand at the cursor. */
export interface Candidate {
  readonly word: string;
  readonly description: string;
}

/** Names that are known only at run time. */
export interface Names {
  contexts(): Promise<readonly string[]>;
  nodes(): Promise<readonly string[]>;
  logs(): Promise<readonly string[]>;
  groups(): Promise<readonly string[]>;
}

/** The arguments that name a node, a log, a group or a context, by the command. */
const named: Readonly<Record<string, keyof Names>> = {
  ...{ 'context use': 'contexts', 'context remove': 'contexts' },
  ...{ 'cluster add': 'nodes', 'cluster remove': 'nodes', 'cluster transfer': 'nodes' },
  'cluster drain': 'nodes',
  ...{ 'log info': 'logs', 'log trim': 'logs', 'log describe': 'logs', 'log change': 'logs', 'log delete': 'logs' },
  'log compact': 'logs',
  ...{ 'group describe': 'groups', 'group reset': 'groups', 'group delete': 'groups' },
  ...{ 'group replay': 'groups', 'group jobs': 'groups', 'group retry': 'groups', 'group skip': 'groups' },
};

/**
 * The words that may follow.
 *
 * @param words what is typed after the program's name; the last one is at the cursor, and may be
 * empty or incomplete
 * @returns nothing where a file name is expected
 */
export async function candidatesFor(words: readonly string[], program: Command, names: Names): Promise<Candidate[]> {
  const typed = words.at(-1) ?? '';
  let command = program;
  const path: string[] = [];
  let open: Option | undefined;
  for (const word of words.slice(0, -1)) {
    if (open !== undefined) open = undefined;
    else if (word.startsWith('-')) open = openedBy(word, command, program);
    else {
      const next = command.commands.find((each) => each.name() === word);
      if (next !== undefined) path.push(word);
      command = next ?? command;
    }
  }
  const all = await possible({ command, path: path.join(' '), open, isOption: typed.startsWith('-') }, program, names);
  return all.filter(({ word }) => word.startsWith(typed));
}

interface Place {
  readonly command: Command;
  readonly path: string;
  /** The option whose value is at the cursor. */
  readonly open: Option | undefined;
  readonly isOption: boolean;
}

async function possible(
  { command, path, open, isOption }: Place,
  program: Command,
  names: Names,
): Promise<Candidate[]> {
  if (open?.long === '--context') return (await names.contexts()).map(plain);
  if (open?.long === '--log') return (await names.logs()).map(plain);
  if (open?.long === '--group') return (await names.groups()).map(plain);
  if (open !== undefined) return (open.argChoices ?? []).map(plain);
  if (isOption) {
    const options = [...new Set([...command.options, ...program.options])].filter(({ hidden }) => !hidden);
    return [...options, { long: '--help', description: 'print help for a command' }].flatMap(({ long, description }) =>
      long ? [{ word: long, description }] : [],
    );
  }
  if (command.commands.length > 0) {
    const shown = command.createHelp().visibleCommands(command);
    return shown.map((each) => ({ word: each.name(), description: each.description() }));
  }
  const kind = named[path];
  if (kind !== undefined) return (await names[kind]()).map(plain);
  return (command.registeredArguments[0]?.argChoices ?? []).map(plain);
}

/** The option, if its value is the next word. */
function openedBy(word: string, command: Command, program: Command): Option | undefined {
  return [...command.options, ...program.options].find(
    ({ long, short, required }) => required && (word === long || word === short),
  );
}

function plain(word: string): Candidate {
  return { word, description: '' };
}
