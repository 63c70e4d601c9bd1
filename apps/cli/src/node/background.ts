import { readFileSync } from 'node:fs';

/** Whether this process is a background job of its terminal. False on systems without /proc. */
export function isInBackground(): boolean {
  try {
    const stat = readFileSync('/proc/self/stat', 'utf8');
    // proc(5): the name, in parentheses, may contain anything. These are the fields 5 and 8.
    const [, , group, , , foregroundGroup] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return Number(foregroundGroup) > 0 && foregroundGroup !== group;
  } catch {
    return false;
  }
}
