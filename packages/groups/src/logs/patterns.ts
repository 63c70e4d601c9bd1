/** The logs that a member asks for. */
export interface Wish {
  /** Names of logs, of partitioned logs or of their dead letters, and prefixes followed by `*`. */
  readonly patterns: readonly string[];
  /** Patterns match the dead-letter logs instead of all others. */
  readonly matchesDeadLetters: boolean;
}

/** What patterns look at in a log. */
interface NamedLog {
  readonly name: string;
  readonly partitioned?: string | undefined;
  readonly sharedName?: string | undefined;
  readonly isForDeadLetters: boolean;
}

/** Returns a function that tells whether a log is wanted. */
export function matcherOf({ patterns, matchesDeadLetters }: Wish): (log: NamedLog) => boolean {
  const names = new Set(patterns.filter((pattern) => !isPrefix(pattern)));
  const prefixes = patterns.filter(isPrefix).map((pattern) => pattern.slice(0, -1));
  return ({ name, partitioned = name, sharedName = name, isForDeadLetters }) =>
    names.has(name) ||
    names.has(partitioned) ||
    names.has(sharedName) ||
    (isForDeadLetters === matchesDeadLetters && prefixes.some((prefix) => name.startsWith(prefix)));
}

/** Whether a pattern stands for all logs that begin with it, unlike a full name. */
export function isPrefix(pattern: string): boolean {
  return pattern.endsWith('*');
}
