import { membersOf, nodeOf } from '@commitlog/raft';
import type { ServedLog } from '@commitlog/replicated-log';
import type { Clock, Wakeup } from '@commitlog/runtime';
import type { Caller } from '../calls/call.js';
import { traitsOf } from '../calls/log-traits.js';
import type { LogLocation } from '../calls/read-types.js';
import { isMissing } from './errors.js';
import { leaderOf } from './leader-of.js';
import type { LogRouter } from './log-router.js';

export interface LogLeadersComponents {
  readonly router: LogRouter;
  /** The log `default`. */
  readonly main: ServedLog;
  /** Whether this node gives up its leaderships, because it stops. */
  readonly isStopping: () => boolean;
  /** Rung when a log has a new leader. */
  readonly wakeup: Wakeup;
  readonly clock: Clock;
}

/** Asks a replica which node leads its log, and waits for elections. */
export class LogLeaders {
  readonly #with: LogLeadersComponents;

  constructor(components: LogLeadersComponents) {
    this.#with = components;
  }

  /** @param termMin waits for a leader of this term or a later one, for a second at most */
  async find(name: string, caller: Caller, termMin?: number): Promise<LogLocation> {
    const { router, main, clock, wakeup } = this.#with;
    // The first append can go to every node. In term 0, the log's first leader replaces this one.
    const empty = (): LogLocation => ({ ...locationOf(main), term: 0 });
    try {
      return await router.read(name, caller, {
        elsewhere: traitsOf(name).isRoutedByClients ? 'redirect' : 'forward',
        here: async (log) => {
          if (termMin !== undefined) await leaderOf(termMin, { log, clock, wakeup, signal: caller.signal });
          return locationOf(log);
        },
        there: (peer) => peer.leaderOf(name, termMin),
        empty,
      });
    } catch (error) {
      if (isMissing(error) && router.wouldCreate(name, caller)) return empty();
      throw error;
    }
  }

  /** While this node stops: waits for the node that takes over, for a second at most. */
  async successorOf(log: ServedLog): Promise<string | undefined> {
    const { isStopping, clock, wakeup } = this.#with;
    if (!isStopping()) return undefined;
    const { member } = log;
    await leaderOf(member.status.term + (member.isLeader ? 1 : 0), { log, clock, wakeup });
    return member.isLeader ? undefined : locationOf(log).leader;
  }
}

function locationOf({ member: { leader, status } }: ServedLog): LogLocation {
  const nodes = new Set([...membersOf(status.configuration.configuration)].map(nodeOf));
  return { nodes: [...nodes], leader: leader === null ? undefined : nodeOf(leader), term: status.term };
}
