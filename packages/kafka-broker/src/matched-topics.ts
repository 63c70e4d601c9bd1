import { type Clock, sleep, type TaskLimit } from '@commitlog/runtime';
import type { KafkaClient } from './client.js';
import { patternLimits, TopicPattern } from './topic-pattern.js';

/** A pattern is matched again after these times: if the topics have changed, and for the policy. */
const againMs = { min: 2000, max: 30_000 };
/** Number of groups that one connection remembers. It usually has one. */
const groupsMax = 64;

export interface MatchedTopicsComponents {
  readonly clock: Clock;
  /** One place for all connections: together, their patterns would stall a node. */
  readonly patternTurns: TaskLimit;
}

interface Matches {
  readonly pattern: string;
  readonly topics: readonly string[];
}

interface Known {
  readonly pattern: string;
  /** The coordinator's count of created and deleted topics, from its last answer. */
  readonly changes?: number;
  readonly last?: { readonly matches: Matches; readonly changes: number | undefined; readonly atMs: number };
}

/**
 * The topics that match the patterns of one connection's members. The coordinator cannot find them:
 * only this node knows the client's token.
 */
export class MatchedTopics {
  readonly #client: KafkaClient;
  readonly #with: MatchedTopicsComponents;
  readonly #groups: Map<string, Known> = new Map();

  constructor(client: KafkaClient, components: MatchedTopicsComponents) {
    this.#client = client;
    this.#with = components;
  }

  /**
   * The matches for a heartbeat; `undefined` if this connection knows no pattern of the member.
   *
   * @param given a member sends its pattern only when that changes. An empty one removes it
   * @throws KafkaError `INVALID_REGULAR_EXPRESSION`; ApiError if the catalog cannot answer
   */
  async of(group: string, given: string | undefined): Promise<Matches | undefined> {
    const before = this.#groups.get(group);
    const known = given === undefined || given === before?.pattern ? before : { pattern: given };
    if (!known?.pattern) return undefined;
    const { pattern, changes, last }: Known = known;
    const keptMs = last?.changes === changes ? againMs.max : againMs.min;
    if (last && this.#with.clock.monotonicMs() - last.atMs < keptMs) return last.matches;
    const matches = { pattern, topics: await this.#find(new TopicPattern(pattern)) };
    // Timed from its end, so that a slow search is not repeated at once.
    this.#remember(group, { ...known, last: { matches, changes, atMs: this.#with.clock.monotonicMs() } });
    return matches;
  }

  /** Takes note of the coordinator's answer. A new connection learns the pattern from it. */
  answered(group: string, pattern: string | undefined, changes: number): void {
    const known = this.#groups.get(group);
    if (pattern === undefined) this.#groups.delete(group);
    else this.#remember(group, { ...(known?.pattern === pattern && known), pattern, changes });
  }

  #remember(group: string, known: Known): void {
    this.#groups.delete(group);
    this.#groups.set(group, known);
    if (this.#groups.size > groupsMax) this.#groups.delete(this.#groups.keys().next().value!);
  }

  async #find(pattern: TopicPattern): Promise<readonly string[]> {
    const { caller, session, topics } = this.#client;
    const { clock, patternTurns } = this.#with;
    // With the largest pattern, each name has a turn of its own.
    const namesPerTurn = Math.ceil(patternLimits.states / pattern.size);
    const all = await topics.all();
    const names: string[] = [];
    for (let at = 0; at < all.length; at += namesPerTurn) {
      await patternTurns.run(async () => {
        caller.signal.throwIfAborted();
        for (const topic of all.slice(at, at + namesPerTurn)) {
          if (pattern.matches(topic.name) && session.permissions.may('consume', topic)) names.push(topic.name);
        }
        await sleep(0, clock);
      });
    }
    return names;
  }
}
