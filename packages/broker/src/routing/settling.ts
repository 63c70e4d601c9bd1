import type { ServedLog } from '@commitlog/replicated-log';
import { Wakeup } from '@commitlog/runtime';
import type { WaitReason } from '../calls/append-types.js';
import { type EventSources, watchEvents } from './log-events.js';
import type { LocatedLog } from './routes.js';

/** The lookup of a log for an append, or for a new producer. */
interface Lookup {
  readonly locateAgain: () => Promise<LocatedLog>;
  readonly onWait: ((reason: WaitReason) => void) | undefined;
  readonly signal: AbortSignal;
}

/** How long every append waits for a move, or for a first leader. An election takes less. */
const settleMsMax = 2000;

/** When an append first found that a log moves. A move that is stuck delays appends only once. */
const movingSinceMs = new WeakMap<ServedLog, number>();

/**
 * Waits while a log moves out of a shared group, or elects its first leader. Every append does so,
 * with any policy.
 *
 * @returns where the log is then. If it has not settled in time, its replica refuses the append
 */
export async function settled(first: LocatedLog, lookup: Lookup, sources: EventSources): Promise<LocatedLog> {
  const { clock } = sources;
  const beganMs = clock.monotonicMs();
  let found = first;
  while (found.replica !== undefined && !lookup.signal.aborted) {
    const reason = whyUnsettled(found);
    if (reason !== 'moving') movingSinceMs.delete(found.replica);
    else if (!movingSinceMs.has(found.replica)) movingSinceMs.set(found.replica, clock.monotonicMs());
    const leftMs = (movingSinceMs.get(found.replica) ?? beganMs) + settleMsMax - clock.monotonicMs();
    if (reason === undefined || leftMs <= 0) break;
    lookup.onWait?.(reason);
    found = await afterChange(found, Math.ceil(leftMs), lookup, sources);
  }
  return found;
}

/** Whether {@link settled} has nothing to do for a log on this node. */
export function isSettled(found: LocatedLog): boolean {
  const { replica } = found;
  return replica !== undefined && replica.member.leader !== null && !replica.isMoving && !movingSinceMs.has(replica);
}

function whyUnsettled({ log, replica }: LocatedLog): 'moving' | 'leader' | undefined {
  if (replica?.isMoving) return 'moving';
  if (replica?.member.leader !== null) return undefined;
  // It may have just arrived in its own group.
  if (log.founders?.length === 0) return 'moving';
  // The first append may have come through another node, a moment ago.
  return replica.member.appliedIndex === 0 ? 'leader' : undefined;
}

async function afterChange(
  found: LocatedLog,
  timeoutMs: number,
  { locateAgain, signal }: Lookup,
  sources: EventSources,
): Promise<LocatedLog> {
  const wakeup = new Wakeup(sources);
  const changed = wakeup.next(timeoutMs);
  const when = (): boolean => whyUnsettled(found) === undefined;
  const events = { replica: found.replica!, when, logId: found.log.id, anyLeader: found.replica!.isMoving };
  const stop = watchEvents(events, signal, () => wakeup.ring(), sources);
  try {
    // The catalog may have changed before the subscription.
    const current = await locateAgain();
    if (current.replica?.member !== found.replica!.member || whyUnsettled(current) === undefined) return current;
    await changed;
    return await locateAgain();
  } finally {
    stop();
    wakeup.ring();
  }
}
