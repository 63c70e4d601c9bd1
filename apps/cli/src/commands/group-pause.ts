import type { Command } from 'commander';
import { type ConnectionOptions, withConnection } from '../connection.js';
import { pausedText } from '../groups/log-status.js';
import type { Invocation } from '../invocation.js';
import { listOf, nonEmpty } from '../kinds.js';
import { withChange } from '../log-client.js';

interface PauseOptions extends ConnectionOptions {
  readonly log?: readonly string[];
}

const commands = [
  { verb: 'pause', description: "take logs from a group's workers, and wait until their handlers have ended" },
  { verb: 'resume', description: 'let the workers of a paused group continue' },
] as const;

/** Adds `pause` and `resume` to `commitlog group`. */
export function pauseCommands(group: Command, invocation: Invocation): void {
  for (const { verb, description } of commands) {
    withConnection(group.command(verb))
      .description(description)
      .argument('<name>', 'name of the group', nonEmpty)
      .option(
        '--log <name>',
        "only this log, or those that a pattern such as 'orders/*' matches; may be repeated (default: all logs)",
        listOf(nonEmpty),
      )
      .action((name: string, { log: logs, ...options }: PauseOptions) =>
        withChange(options, invocation, async ({ groups }) => {
          const paused = await groups[verb](name, logs ? { logs } : {});
          const state =
            paused.length === 0 ? 'is not paused' : `is ${verb === 'resume' ? 'still ' : ''}${pausedText(paused)}`;
          invocation.print({ json: { group: name, paused }, text: `group "${name}" ${state}\n` });
        }),
      );
  }
}
