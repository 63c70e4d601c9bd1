import type { Command } from 'commander';
import type { Invocation } from './invocation.js';
import { delay } from './presentation/quantity.js';

/**
 * Warns if a duration has no unit: it is taken as milliseconds, while many programs count in
 * seconds.
 *
 * @param option its long name, without dashes
 */
export function warnOfMissingUnit(command: Command, option: string, { world }: Pick<Invocation, 'world'>): Command {
  return command.on(`option:${option}`, (value: string | null) => {
    if (value === null || !/^\d+(\.\d+)?$/.test(value.trim()) || Number(value) === 0) return;
    const meant = `${value.trim()} is taken as milliseconds, which is about ${delay(Number(value))}`;
    world.err.write(`commitlog: warning: --${option} has no unit: ${meant}. Write the unit\n`);
  });
}
