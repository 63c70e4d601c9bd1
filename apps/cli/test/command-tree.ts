import { Command } from 'commander';
import { addCommands } from '../src/commands/all.js';
import type { Invocation } from '../src/invocation.js';

export const allBelow = (command: Command): Command[] => [command, ...command.commands.flatMap(allBelow)];

/** The real parser, with commands that do nothing. */
export function parser(): Command {
  const program = new Command('commitlog')
    .option('-C, --cwd <dir>')
    .option('-o, --output <form>')
    .option('--json')
    .exitOverride()
    .configureOutput({ writeOut: () => {}, writeErr: () => {} });
  addCommands(program, { world: { err: { write: () => {} } } } as unknown as Invocation);
  for (const command of allBelow(program)) if (command.commands.length === 0) command.action(() => {});
  return program;
}
