import { CommandError } from './errors.js';
import type { World } from './world.js';

const verbs = {
  claim: { doing: 'claiming', done: 'changed' },
  compact: { doing: 'compacting', done: 'changed' },
  delete: { doing: 'deleting', done: 'deleted' },
  erase: { doing: 'erasing', done: 'erased' },
  grow: { doing: 'adding partitions to', done: 'changed' },
  recover: { doing: 'recovering', done: 'changed' },
  trim: { doing: 'trimming', done: 'deleted' },
} as const;

/**
 * Asks the user to type a name before a change that may lose records.
 *
 * @throws CommandError `usage` if another text is typed, or no person can answer
 */
export async function confirmName(
  name: string,
  what: 'log' | 'group' | 'prefix' | 'word',
  world: Pick<World, 'in' | 'err'>,
  verb: keyof typeof verbs = 'delete',
): Promise<void> {
  const { doing, done } = verbs[verb];
  if (!world.in.isTerminal) {
    throw new CommandError('usage', `${doing} "${name}" needs a terminal to ask you, or the flag --yes`);
  }
  const typedText = what === 'word' ? `"${name}"` : `the name of the ${what}`;
  world.err.write(what === 'prefix' ? `Type the prefix to ${verb} them: ` : `Type ${typedText} to ${verb} it: `);
  let typed = '';
  for await (const chunk of world.in.chunks()) {
    typed += Buffer.from(chunk).toString();
    if (typed.includes('\n')) break;
  }
  if (typed.trim() === name) return;
  throw new CommandError('usage', `that is not "${name}": nothing was ${done}`);
}
