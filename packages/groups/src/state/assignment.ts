/** A member of the SDK lists all its logs in each message, whose size is limited. */
export const memberLogsMax = 20_000;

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
  /** A candidate with this many logs gets no free one. Default: no limit. */
  readonly logsMax?: number;
}

interface Share extends Reader {
  /** In the order in which it got them. */
  readonly has: Set<string>;
  /** Those that it may still give away, in the same order. None of `takers` reads the others. */
  untried: string[];
  /** The candidates that had at least two logs fewer when it last tried to give one. */
  takers: readonly Share[];
}

/**
 * Shares logs among the members of a group, as evenly as their patterns allow. A log stays with its
 * owner unless another candidate has at least two fewer.
 *
 * @returns the member of each log. Logs are left out if all their readers have the maximum
 */
export function assign({
  logs,
  candidates,
  ownerOf,
  canMove,
  logsMax = Number.POSITIVE_INFINITY,
}: AssignmentInit): Map<string, string> {
  const all = candidates.map((each): Share => ({ ...each, has: new Set(), untried: [], takers: [] }));
  const shares = new Map(all.map((share) => [share.id, share]));
  let free: string[] = [];
  for (const log of logs) {
    const owner = shares.get(ownerOf(log) ?? '');
    if (owner?.logs.has(log) === true) add(owner, log);
    else free.push(log);
  }
  // Balancing can make room for logs that were left out.
  for (let before = -1; free.length !== before;) {
    before = free.length;
    free = addFree(free, all, logsMax);
    if (canMove) balance(all);
    if (free.length === 0) break;
  }
  return new Map(all.flatMap(({ id, has }) => Array.from(has, (log) => [log, id] as const)));
}

/** @returns the logs whose readers all have `logsMax` */
function addFree(logs: readonly string[], all: readonly Share[], logsMax: number): string[] {
  const left: string[] = [];
  for (const log of logs) {
    const reader = lightest(all, log);
    if (reader !== undefined && reader.has.size < logsMax) add(reader, log);
    else left.push(log);
  }
  return left;
}

function add({ has, untried }: Share, log: string): void {
  has.add(log);
  untried.push(log);
}

/** The candidate with the fewest logs that reads this one. */
function lightest(shares: readonly Share[], log: string): Share | undefined {
  let found: Share | undefined;
  for (const share of shares) {
    if (found !== undefined && share.has.size >= found.has.size) continue;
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
function giveOne(share: Share, all: readonly Share[]): boolean {
  const { has } = share;
  const takers = all.filter((other) => has.size - other.has.size >= 2);
  if (takers.length === 0) return false;
  // Only a new taker can change the outcome for a log. Otherwise each move would try all again.
  if (share.untried.length < has.size && !isSubsequence(takers, share.takers)) share.untried = [...has];
  share.takers = takers;
  // From the end: the last ones were free a moment ago, and no member has begun to read them.
  for (let log = share.untried.pop(); log !== undefined; log = share.untried.pop()) {
    const taker = lightest(takers, log);
    if (taker === undefined) continue;
    has.delete(log);
    add(taker, log);
    return true;
  }
  return false;
}

function isSubsequence(part: readonly Share[], whole: readonly Share[]): boolean {
  let matched = 0;
  for (const share of whole) if (share === part[matched]) matched += 1;
  return matched === part.length;
}
