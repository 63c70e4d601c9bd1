import type { LogSettings } from '@commitlog/broker';
import { KafkaError } from '@commitlog/kafka';
import { checkedValue, shown } from './topic-config-table.js';

/** The settings of a topic that differ from the defaults, by Kafka's names. */
export type TopicConfigs = ReadonlyMap<string, string>;

/** The settings of a log that Kafka's clients choose by name. */
export type TopicSettings = Pick<LogSettings, 'retention' | 'compaction' | 'kafka'>;

/** What a topic's settings mean for its records. */
export interface RecordRules {
  /** Maximum size of a batch as the producer sends it. `undefined`: the cluster's limit. */
  readonly batchBytesMax: number | undefined;
  /** Whether readers get the time of the append instead of the producer's. */
  readonly usesLogAppendTime: boolean;
}

type Retention = LogSettings['retention'];

const limits = [
  { name: 'retention.ms', policy: 'delete', group: 'retention', field: 'maxAgeMs', numberOf: limitOf },
  { name: 'retention.bytes', policy: 'delete', group: 'retention', field: 'maxBytes', numberOf: limitOf },
] as const;

/**
 * Kafka's settings that have a field in the catalog. Each applies only under its cleanup policy:
 * compacted topics often carry a retention, which would remove live keys.
 */
const fields = [
  ...limits,
  { name: 'min.compaction.lag.ms', policy: 'compact', group: 'compaction', field: 'minAgeMs', numberOf: timeOf },
  { name: 'delete.retention.ms', policy: 'compact', group: 'compaction', field: 'tombstoneMs', numberOf: timeOf },
] as const;

/** Cheap enough for each batch. */
export function recordRulesOf({ kafka }: LogSettings): RecordRules {
  const bytesMax = kafka?.['max.message.bytes'];
  return {
    batchBytesMax: bytesMax === undefined ? undefined : Number(bytesMax),
    usesLogAppendTime: kafka?.['message.timestamp.type'] === 'LogAppendTime',
  };
}

/** Checks the settings of a request. @throws KafkaError `INVALID_CONFIG` */
export function checkedConfigs(
  given: readonly { readonly name: string; readonly value: string | null }[],
): TopicConfigs {
  requireDistinct(given);
  return new Map(given.map(({ name, value }) => [name, checkedValue(name, value)]));
}

/** @throws KafkaError `INVALID_CONFIG` */
export function requireDistinct(given: readonly { readonly name: string }[]): void {
  const names = new Set<string>();
  for (const { name } of given) {
    if (names.has(name))
      throw new KafkaError('INVALID_CONFIG', `expected each setting once, found ${shown(name)} twice`);
    names.add(name);
  }
}

/** Converts checked settings. A value stays in `kafka` unless a field has it exactly. */
export function settingsOf(configs: TopicConfigs): TopicSettings {
  const policies = policiesIn(configs);
  const others = new Map(configs);
  const numbers: Record<'retention' | 'compaction', Record<string, number>> = { retention: {}, compaction: {} };
  for (const { name, policy, group, field, numberOf } of fields) {
    const text = configs.get(name);
    const value = text !== undefined && policies.includes(policy) ? numberOf(text) : undefined;
    if (value === undefined) continue;
    numbers[group][field] = value;
    if (`${value}` === text) others.delete(name);
  }
  return {
    retention: numbers.retention,
    ...(policies.includes('compact') && { compaction: numbers.compaction }),
    ...(others.size > 0 && { kafka: Object.fromEntries(others) }),
  };
}

/** Adds the default retention to the settings of a new topic, unless they name a limit or −1. */
export function withDefaultRetention(configs: TopicConfigs, byDefault: Retention): TopicConfigs {
  return limits.some(({ name }) => configs.has(name)) ? configs : withLimits(configs, byDefault);
}

/**
 * Returns each limit that a change has removed to its default, as Kafka does. But the topic stays
 * without that limit if the default would delete records that it has kept so far.
 */
export function withRestoredLimits(configs: TopicConfigs, before: Retention, byDefault: Retention): TopicConfigs {
  const harmless = limits.filter(({ field }) => (before[field] ?? Number.POSITIVE_INFINITY) <= (byDefault[field] ?? 0));
  return withLimits(configs, Object.fromEntries(harmless.map(({ field }) => [field, byDefault[field]])));
}

/** Adds the limits that are missing, if the cleanup policy uses them. */
function withLimits(configs: TopicConfigs, retention: Retention): TopicConfigs {
  if (!policiesIn(configs).includes('delete')) return configs;
  const completed = new Map(configs);
  for (const { name, field } of limits) {
    if (!configs.has(name) && retention[field] !== undefined) completed.set(name, `${retention[field]}`);
  }
  return completed;
}

/** Reverses {@link settingsOf}. The fields decide, because other protocols change only them. */
export function configsOf(settings: TopicSettings): TopicConfigs {
  const configs = new Map(Object.entries(settings.kafka ?? {}));
  if (settings.compaction !== undefined) {
    const hasRetention = Object.keys(settings.retention).length > 0;
    if (!policiesIn(configs).includes('compact')) configs.set('cleanup.policy', 'compact');
    if (hasRetention && !policiesIn(configs).includes('delete')) configs.set('cleanup.policy', 'compact,delete');
  }
  const policies = policiesIn(configs);
  for (const { name, group, field, numberOf } of fields.filter(({ policy }) => policies.includes(policy))) {
    const numbers: Readonly<Record<string, number>> = { ...settings[group] };
    const [text, value] = [configs.get(name), numbers[field]];
    if (text !== undefined && numberOf(text) === value) continue;
    if (value === undefined) configs.delete(name);
    else configs.set(name, `${value}`);
  }
  return configs;
}

/** The values of `cleanup.policy`. */
export function policiesIn(configs: TopicConfigs): readonly string[] {
  return (configs.get('cleanup.policy') ?? 'delete').split(',');
}

/** Kafka's tools write "no limit" as −1, or as 2^63 − 1. The smallest limit of a log is 1. */
function limitOf(text: string): number | undefined {
  const value = Number(text);
  return value < 0 || !Number.isSafeInteger(value) ? undefined : Math.max(value, 1);
}

function timeOf(text: string): number {
  return Math.min(Number(text), Number.MAX_SAFE_INTEGER);
}
