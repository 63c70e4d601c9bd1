import { CommandError } from './errors.js';
import type { World } from './world.js';

/**
 * Asks the user to type a name before something is deleted.
 *
 * @throws CommandError `usage` if another text is typed, or no person can answer
 */
export async function confirmName(
  name: string,
  what: 'log' | 'group' | 'prefix',
  world: Pick<World, 'in' | 'err'>,
): Promise<void> {
  if (!world.in.isTerminal) {
    throw new CommandError('usage', `deleting "${name}" needs a terminal to ask you, or the flag --yes`);
  }
  world.err.write(
    what === 'prefix' ? 'Type the prefix to delete them: ' : `Type the name of the ${what} to delete it: `,
  );
  let typed = '';
  for await (const chunk of world.in.chunks()) {
    typed += Buffer.from(chunk).toString();
    if (typed.includes('\n')) break;
  }
  if (typed.trim() === name) return;
  throw new CommandError('usage', `that is not "${name}": nothing was deleted`);
}
