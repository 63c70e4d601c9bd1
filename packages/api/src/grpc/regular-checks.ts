interface Round {
  readonly checks: Set<() => void>;
  readonly timer: NodeJS.Timeout;
}

/** By interval. An idle process should not wake once for each of its connections. */
const rounds: Map<number, Round> = new Map();

/**
 * Checks a connection regularly, together with all others that have the same interval. So the first
 * check may come sooner. Data that arrived while this process was blocked is read before a check.
 *
 * @returns a function that ends the checks
 */
export function checkRegularly(everyMs: number, check: () => void): () => void {
  const round = rounds.get(everyMs) ?? newRound(everyMs);
  round.checks.add(check);
  return () => {
    if (!round.checks.delete(check) || round.checks.size > 0) return;
    clearInterval(round.timer);
    rounds.delete(everyMs);
  };
}

function newRound(everyMs: number): Round {
  const checks = new Set<() => void>();
  const checkAll = (): void => {
    for (const check of checks) check();
  };
  const round = { checks, timer: setInterval(() => setImmediate(checkAll), everyMs).unref() };
  rounds.set(everyMs, round);
  return round;
}
