/*
 * Each partition of `orders` has its own dead-letter log, from its first letter on. Unless a log
 * has the name `orders.dead`, that name stands for all of them.
 */

const suffix = '.dead';

/** `orders.dead` for `orders`. */
export function lettersNameOf(source: string): string {
  return `${source}${suffix}`;
}

/** `orders` for `orders.dead`; `undefined` for a name without that ending. */
export function sourceNameOf(name: string): string | undefined {
  return name.endsWith(suffix) ? name.slice(0, -suffix.length) : undefined;
}
