import type { World } from '@commitlog/simulation/cluster';
import type { Member } from './consumer.js';
import type { History } from './history.js';
import { generationOf, type Plan } from './plan.js';

/** Checks that no two members read a log at the same time, as the clients see it. */
export class Owners {
  readonly #world: World<Plan>;
  readonly #history: History;
  readonly #members: Set<Member> = new Set();

  constructor({ world, history }: { readonly world: World<Plan>; readonly history: History }) {
    this.#world = world;
    this.#history = history;
  }

  /** A member has begun to read its logs. */
  took(member: Member): void {
    this.#members.add(member);
    if (!this.#counts(member)) return;
    for (const other of this.#members) {
      const shared = exclusiveLogsOf(other).filter((log) => exclusiveLogsOf(member).includes(log));
      if (other === member || shared.length === 0 || !this.#counts(other)) continue;
      this.#world.violated('one owner', `${other.memberId} and ${member.memberId} both read ${shared}`);
    }
  }

  /** A client that the group has fenced may not know that yet. Its commits are refused. */
  #counts({ process, memberId, generation, askedMs }: Member): boolean {
    const rosters = this.#history.rostersSince(askedMs);
    const { roster } = this.#history;
    const stored = roster.members.find(({ id }) => id === memberId);
    if (process.isDead || stored === undefined) return false;
    // A late copy of a classic join begins another generation.
    if (stored.profile.protocols.length > 0) return generationOf(stored, roster) === generation;
    // A late copy of the first heartbeat adds a removed member again.
    const isIn = rosters.map(({ members }) => members.some(({ id }) => id === memberId));
    return !isIn.includes(false, isIn.indexOf(true));
  }
}

function exclusiveLogsOf({ logs, omitted }: Member): readonly string[] {
  return logs.filter((log) => !omitted?.has(log));
}
