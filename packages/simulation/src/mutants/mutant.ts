/** A change of one source file: `find` must occur in it exactly once. */
export interface Patch {
  /** Path below the source folder. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** A planted bug: a known mistake, or a missing rule. */
export interface Mutant {
  readonly name: string;
  /** What is wrong, and where it happened if it did. */
  readonly trap: string;
  /** Whether `--quick` leaves it out, usually because it takes 10 seeds or more to be caught. */
  readonly isRare?: boolean;
  readonly patches: readonly Patch[];
}

/** @throws Error if the patch does not match exactly once */
export function patched(source: string, { file, find, replace }: Patch): string {
  if (source.split(find).length !== 2) throw new Error(`a patch of ${file} must match exactly once: ${find}`);
  return source.replace(find, () => replace);
}
