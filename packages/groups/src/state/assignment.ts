/** A member that can get logs. */
export interface Candidate {
  readonly id: string;
  /** The logs that it reads and may consume. */
  readonly logs: ReadonlySet<string>;
}

/** {@link assign} only asks about single logs. */
interface Reader {
  readonly id: string;
  readonly logs: Pick<Candidate['logs'], 'has'>;
}

export interface AssignmentInit {
  /** Logs that at least one candidate reads. */
  readonly logs: Iterable<string>;
  readonly candidates: readonly Reader[];
  /** The member that has a log, or is about to get it. It need not be a candidate. */
  readonly ownerOf: (log: string) => string | undefined;
  /** Whether logs may move from one candidate to another. Otherwise only free logs are assigned. */
  readonly canMove: boolean;
}

interface Share extends Reader {
  readonly has: string[];
}

/**
 * Shares logs among the members of a group, as evenly as their patterns allow. A log stays with its
 * owner unless another candidate has at least two fewer.
 *
 * @returns the member of each log
 */
export function assign({ logs, candidates, ownerOf, canMove }: AssignmentInit): Map<string, string> {
  const shares = new Map(candidates.map(({ id, logs: readable }) => [id, { id, logs: readable, has: [] } as Share]));
  const free: string[] = [];
  for (const log of logs) {
    const owner = shares.get(ownerOf(log) ?? '');
    if (owner?.logs.has(log) === true) owner.has.push(log);
    else free.push(log);
  }
  const all = [...shares.values()];
  for (const log of free) lightest(all, log)?.has.push(log);
  if (canMove) balance(all);
  return new Map(all.flatMap(({ id, has }) => has.map((log) => [log, id])));
}

/** The candidate with the fewest logs that reads this one. */
function lightest(shares: readonly Share[], log: string): Share | undefined {
  let found: Share | undefined;
  for (const share of shares) {
    if (found !== undefined && share.has.length >= found.has.length) continue;
    if (share.logs.has(log)) found = share;
  }
  return found;
}

/** Moves logs to candidates with fewer, until all have as many as their patterns allow. */
function balance(all: readonly Share[]): void {
  let giving = all;
  do {
    // Each gives one log at a time, so that those with the most give the most.
    const given = giving.filter((share) => giveOne(share, all));
    // Those that could give nothing are asked again at the end, when others may have fewer logs.
    giving = given.length === 0 && giving !== all ? all : given;
  } while (giving.length > 0);
}

/** @returns whether another candidate has got a log */
function giveOne({ has }: Share, all: readonly Share[]): boolean {
  // From the end: the last ones were free a moment ago, and no member has begun to read them.
  for (let at = has.length - 1; at >= 0; at -= 1) {
    const log = has[at]!;
    const other = lightest(all, log)!;
    if (has.length - other.has.length < 2) continue;
    has.splice(at, 1);
    other.has.push(log);
    return true;
  }
  return false;
}
