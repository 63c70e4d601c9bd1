import type { KeyValue } from '@commitlog/kv';
import type { Clock, Logger } from '@commitlog/runtime';
import type { ExpiryRule } from '../rounds/expiry-scan.js';
import type { Rounds } from '../rounds/rounds.js';
import type { Group } from '../state/group.js';
import { decodeGroup, decodeRoster, parseGroupKey } from '../state/group-records.js';
import { isIdleKafkaGroup, noteUse } from '../state/kafka-use.js';
import { keysMaxForIdle, valueBytes } from '../state/key-limits.js';

/** A round loads its groups one by one, and other requests wait for it. */
const groupsPerRound = 200;

export interface KafkaExpiryComponents {
  readonly rounds: Rounds;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isLeading: () => boolean;
  /** Default: `keysMaxForIdle`. */
  readonly idleKeysMax?: number;
}

interface IdleGroup {
  readonly name: string;
  readonly usedMs: number;
  /** How much it counts towards the limit. */
  keys: number;
}

/**
 * One scan that deletes idle Kafka groups, the longest idle first, if the store is short of room.
 * Many of Kafka's tools use a random name for each run. Age alone deletes no group, because a
 * consumer that returns without its offsets skips the records that have waited for it (KAFKA-3806).
 */
export class KafkaExpiry implements ExpiryRule {
  readonly #with: KafkaExpiryComponents;
  readonly #idle: Map<string, IdleGroup> = new Map();
  #keys = 0;

  constructor(components: KafkaExpiryComponents) {
    this.#with = components;
  }

  async onPage(entries: readonly KeyValue[]): Promise<void> {
    const withMembers: string[] = [];
    for (const entry of entries) {
      const { kind, group: name } = parseGroupKey(entry.key);
      if (kind === 'roster' && decodeRoster(entry).members.length > 0) withMembers.push(name);
      const record = kind === 'group' ? decodeGroup(entry) : undefined;
      if (record !== undefined && isIdleKafkaGroup(record, this.#with.clock.wallMs()))
        this.#idle.set(name, { name, usedMs: record.kafkaUsedMs!, keys: 0 });
      const keys = Math.ceil(entry.value.length / valueBytes);
      this.#keys += keys;
      // A group's record precedes its other keys.
      const idle = this.#idle.get(name);
      if (idle !== undefined) idle.keys += keys;
    }
    // If all members died with the last coordinator, no request loads their group.
    await this.#change(withMembers, () => false);
  }

  async onEnd(): Promise<void> {
    const { clock, logger, idleKeysMax = keysMaxForIdle } = this.#with;
    const names: string[] = [];
    for (const { name, keys } of [...this.#idle.values()].sort((one, other) => one.usedMs - other.usedMs)) {
      if (this.#keys <= idleKeysMax) break;
      this.#keys -= keys;
      names.push(name);
    }
    while (names.length > 0) {
      const isStillIdle = ({ record }: Group): boolean => isIdleKafkaGroup(record, clock.wallMs());
      for (const { name } of await this.#change(names.splice(0, groupsPerRound), isStillIdle))
        logger.info({ group: name, limit: idleKeysMax }, 'deleted an idle consumer group to make room for others');
    }
  }

  /** Notes which of some groups are in use, and then deletes the unwanted ones. @returns those */
  async #change(names: readonly string[], isUnwanted: (group: Group) => boolean): Promise<readonly Group[]> {
    const { rounds, clock, isLeading } = this.#with;
    if (names.length === 0 || !isLeading()) return [];
    return await rounds.run({
      groups: names,
      isCreating: false,
      change: (find) => {
        const groups = names.flatMap((name) => find(name) ?? []);
        for (const group of groups)
          if (!group.kafka.isIdle || group.pendingLogs.length > 0) noteUse(group, clock.wallMs());
        const old = groups.filter(isUnwanted);
        for (const group of old) group.delete();
        return () => old;
      },
    });
  }
}
