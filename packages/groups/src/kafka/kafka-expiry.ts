import { ownCopy } from '@commitlog/catalog/internal';
import type { SystemStore } from '@commitlog/cluster';
import { pagesOf } from '@commitlog/cluster/internal';
import type { Clock, Logger, Timer } from '@commitlog/runtime';
import type { Rounds } from '../rounds/rounds.js';
import type { Group } from '../state/group.js';
import { decodeGroup, decodeRoster, groupKeys, parseGroupKey, type StoredGroup } from '../state/group-records.js';

const hourMs = 3_600_000;
/** As Kafka's `offsets.retention.minutes`. */
const retentionMs = 7 * 24 * hourMs;
/** The time of a group's last use is stored with this precision. */
const precisionMs = hourMs;
const checkEveryMs = 600_000;

export interface KafkaExpiryComponents {
  readonly store: SystemStore;
  readonly rounds: Rounds;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isLeading: () => boolean;
}

/** Notes that a group has a Kafka client as a member, or gets a commit. */
export function noteUse(group: Group, wallMs: number): void {
  const { kafkaUsedMs = wallMs } = group.record;
  if (wallMs - kafkaUsedMs >= precisionMs) group.record = { ...group.record, kafkaUsedMs: wallMs };
}

/**
 * Deletes groups that only Kafka clients have used, after seven days without members or commits.
 * Many of Kafka's tools use a random name for each run.
 */
export class KafkaExpiry {
  readonly #with: KafkaExpiryComponents;
  #timer: Timer | undefined;

  constructor(components: KafkaExpiryComponents) {
    this.#with = components;
    this.#schedule();
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #schedule(): void {
    this.#timer = this.#with.clock.after(checkEveryMs, () => void this.#check());
  }

  async #check(): Promise<void> {
    const { isLeading, logger } = this.#with;
    try {
      if (isLeading()) for await (const names of this.#candidates()) await this.#expire(names);
    } catch (error) {
      logger.warn({ error }, 'cannot delete unused consumer groups: trying again later');
    }
    if (this.#timer !== undefined) this.#schedule();
  }

  /** Includes groups with members. If all died with the last coordinator, no request loads them. */
  async *#candidates(): AsyncGenerator<readonly string[], void, undefined> {
    const { isLeading } = this.#with;
    for await (const { entries } of pagesOf({ prefix: groupKeys.prefix, ...ownCopy }, this.#with)) {
      const names = entries.flatMap((entry) => {
        const { kind, group } = parseGroupKey(entry.key);
        if (kind === 'group') return this.#isOld(decodeGroup(entry)) ? group : [];
        return kind === 'roster' && decodeRoster(entry).members.length > 0 ? group : [];
      });
      if (names.length > 0 && isLeading()) yield names;
    }
  }

  async #expire(names: readonly string[]): Promise<void> {
    const { rounds, clock, logger } = this.#with;
    const deleted = await rounds.run({
      ...{ groups: names, isCreating: false },
      change: (find) => {
        const groups = names.flatMap((name) => find(name) ?? []);
        for (const group of groups) if (!group.kafka.isIdle) noteUse(group, clock.wallMs());
        const old = groups.filter(({ record }) => this.#isOld(record));
        for (const group of old) group.delete();
        return () => old;
      },
    });
    for (const { name } of deleted) logger.info({ group: name }, 'deleted a consumer group after 7 days without use');
  }

  #isOld({ kafkaUsedMs }: StoredGroup): boolean {
    return kafkaUsedMs !== undefined && this.#with.clock.wallMs() - kafkaUsedMs > retentionMs + precisionMs;
  }
}
