import { defaultLog } from '@commitlog/api';
import type { Commitlog } from '@commitlog/client';
import { Argument, type Command } from 'commander';
import { Admin } from '../cluster/admin.js';
import { candidatesFor, type Names } from '../completion/candidates.js';
import { type Shell, scripts } from '../completion/scripts.js';
import { type Connection, connectionOf } from '../connection.js';
import { chosenContext, readContexts } from '../contexts/context-file.js';
import { isExpected } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { withConnect } from '../log-client.js';

/** A person waits for the shell, so a cluster that does not answer is soon given up. */
const answerMsMax = 700;

export function completionCommands(program: Command, invocation: Invocation): void {
  program
    .command('completion')
    .description('print a script with which your shell completes commands, flags and names')
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(scripts)))
    .addHelpText(
      'after',
      `
Examples:
  source <(commitlog completion bash)                                     in ~/.bashrc
  source <(commitlog completion zsh)                                      in ~/.zshrc, after compinit
  commitlog completion fish >~/.config/fish/completions/commitlog.fish`,
    )
    .action((shell: Shell) => invocation.world.out.write(scripts[shell]));
  // Called by these scripts.
  program
    .command('complete', { hidden: true })
    .argument('[words...]')
    .action(async (words: string[]) => {
      const found = await candidatesFor(words, program, namesOf(invocation));
      const lines = found.map(({ word, description }) => (description === '' ? word : `${word}\t${description}`));
      invocation.world.out.write(lines.map((line) => `${line}\n`).join(''));
    });
}

function namesOf(invocation: Invocation): Names {
  const { world } = invocation;
  const connected = async (): Promise<Connection> => {
    const context = await chosenContext(undefined, world);
    return connectionOf({ deadline: answerMsMax }, { ...invocation, ...(context && { context }) });
  };
  /** Empty if the cluster does not answer, or cannot list them. */
  const listed = async (list: (client: Commitlog) => AsyncIterable<{ readonly name: string }>): Promise<string[]> => {
    const names: string[] = [];
    try {
      await withConnect(await connected(), invocation, async (connect) => {
        for await (const { name } of list(await connect({ lazy: true }))) names.push(name);
      });
    } catch (error) {
      if (!isExpected(error)) throw error;
    }
    return names;
  };
  return {
    contexts: async () => Object.keys((await readContexts(world)).contexts),
    nodes: async () => {
      using admin = await Admin.open(await connected(), world);
      const { members } = await admin.anyone((client, timeoutMs) => client.listMembers({}, { timeoutMs }));
      return members.map(({ nodeId }) => nodeId);
    },
    logs: async () => {
      const names = await listed(async function* ({ logs }) {
        yield* logs.list();
        yield* logs.list({ partitioned: true });
      });
      // A cluster that does not answer has this one, too.
      return names.length === 0 ? [defaultLog] : names;
    },
    // Kafka's clients choose any name, and bash would insert it without quotes.
    groups: async () => (await listed((client) => client.groups.list())).filter((name) => /^\w[\w.-]*$/.test(name)),
  };
}
