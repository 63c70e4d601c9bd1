import type { inspectionV1 } from '@commitlog/api/peer';
import { type Clock, sleep } from '@commitlog/runtime';

/** Which replicas are in sync, as the leaders on all nodes have reported. */
export interface SyncReport {
  /** The running nodes that have a voter which is not in sync. */
  readonly outOfSync: readonly string[];
  /** `undefined` if no leader has reported this Raft group. */
  of(group: string): inspectionV1.LedGroup | undefined;
  /** Gives these groups a moment to elect their leaders, and asks again. */
  waitFor(groups: ReadonlySet<string>): Promise<void>;
}

export interface SyncSurveyComponents {
  /** The running nodes, including this one. */
  readonly nodes: () => readonly string[];
  readonly ask: (node: string, timeoutMs: number) => Promise<readonly inspectionV1.LedGroup[]>;
  readonly clock: Clock;
}

/** Enough for an election, or for the founders of a new log to open their replicas. */
const pausesMs = [50, 150, 400, 800, 1600];

/** Asks all nodes about the groups that they lead, and collects the answers as they arrive. */
export class SyncSurvey implements SyncReport {
  readonly #timeoutMs: number;
  readonly #with: SyncSurveyComponents;
  readonly #groups: Map<string, inspectionV1.LedGroup> = new Map();
  #isAnswerMissing = false;

  constructor({ timeoutMs }: { readonly timeoutMs: number }, components: SyncSurveyComponents) {
    this.#timeoutMs = timeoutMs;
    this.#with = components;
  }

  get groups(): readonly inspectionV1.LedGroup[] {
    return [...this.#groups.values()];
  }

  get outOfSync(): readonly string[] {
    return [...new Set(this.groups.flatMap(({ outOfSync }) => outOfSync))].sort();
  }

  of(group: string): inspectionV1.LedGroup | undefined {
    return this.#groups.get(group);
  }

  /** Resolves when each node has answered or timed out. Never rejects. */
  async askAll(): Promise<void> {
    await Promise.all(this.#with.nodes().map((node) => this.#ask(node)));
  }

  async waitFor(groups: ReadonlySet<string>): Promise<void> {
    const { clock } = this.#with;
    const endMs = clock.monotonicMs() + this.#timeoutMs;
    for (const pauseMs of pausesMs) {
      const isComplete = [...groups].every((group) => this.#groups.has(group));
      if (isComplete || this.#isAnswerMissing || clock.monotonicMs() + pauseMs > endMs) return;
      await sleep(pauseMs, clock);
      await this.askAll();
    }
  }

  async #ask(node: string): Promise<void> {
    try {
      for (const led of await this.#with.ask(node, this.#timeoutMs)) {
        // A deposed leader may not know of its successor yet.
        if (led.term >= (this.of(led.group)?.term ?? 0)) this.#groups.set(led.group, led);
      }
    } catch {
      // The groups that this node leads stay unreported.
      this.#isAnswerMissing = true;
    }
  }
}
