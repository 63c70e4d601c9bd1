import { KafkaError } from '@commitlog/kafka';

/** Kafka's numbers for the types of settings. */
export const configTypes = { boolean: 1, string: 2, int: 3, long: 5, double: 6, list: 7 } as const;

/** A setting that a topic can have. */
export interface TopicConfig {
  readonly type: keyof typeof configTypes;
  /** Absent if only earlier versions of Kafka list the setting, or the cluster decides. */
  readonly fallback: string | undefined;
  /** Describes the valid values, for an error. */
  readonly expected: string;
  /** Returns a value as it is stored, or `undefined` if it is invalid. */
  readonly parse: (text: string) => string | undefined;
}

const maxima = { int: 2n ** 31n - 1n, long: 2n ** 63n - 1n } as const;
const never = `${maxima.long}`;

/**
 * The settings of Kafka 4.1's topics. The first seven take effect. The others are hints: tools send
 * them and read them back, so they are stored, and have Kafka's defaults.
 */
export const topicConfigs: ReadonlyMap<string, TopicConfig> = new Map(
  Object.entries({
    'cleanup.policy': list('delete', '"delete", "compact" or both', /^(compact|delete|compact,delete|delete,compact)$/),
    'retention.ms': whole('long', '-1', -1n),
    'retention.bytes': whole('long', '-1', -maxima.long),
    'min.compaction.lag.ms': whole('long', '0', 0n),
    'delete.retention.ms': whole('long', '86400000', 0n),
    'max.message.bytes': whole('int', undefined, 0n),
    'message.timestamp.type': oneOf('CreateTime', 'LogAppendTime'),

    'compression.gzip.level': whole('int', '-1', -1n),
    'compression.lz4.level': whole('int', '9', 1n),
    'compression.type': oneOf('producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'),
    'compression.zstd.level': whole('int', '3', -131_072n),
    'file.delete.delay.ms': whole('long', '60000', 0n),
    'flush.messages': whole('long', never, 1n),
    'flush.ms': whole('long', never, 0n),
    'follower.replication.throttled.replicas': replicaList(),
    'index.interval.bytes': whole('int', '4096', 0n),
    'leader.replication.throttled.replicas': replicaList(),
    'local.retention.bytes': whole('long', '-2', -2n),
    'local.retention.ms': whole('long', '-2', -2n),
    'max.compaction.lag.ms': whole('long', never, 1n),
    'message.timestamp.after.max.ms': whole('long', never, 0n),
    'message.timestamp.before.max.ms': whole('long', never, 0n),
    'min.cleanable.dirty.ratio': ratio('0.5'),
    'min.insync.replicas': whole('int', '1', 1n),
    preallocate: flag('false'),
    'remote.log.copy.disable': flag('false'),
    'remote.log.delete.on.disable': flag('false'),
    'remote.storage.enable': flag('false'),
    'segment.bytes': whole('int', '1073741824', 1n),
    'segment.index.bytes': whole('int', '10485760', 1n),
    'segment.jitter.ms': whole('long', '0', 0n),
    'segment.ms': whole('long', '604800000', 1n),
    'unclean.leader.election.enable': flag('false'),

    // Kafka 4.1 hides the first. MirrorMaker copies the others from earlier versions.
    'internal.segment.bytes': whole('int', undefined, 1n),
    'message.downconversion.enable': flag(undefined),
    'message.format.version': matching('string', undefined, 'a version such as 3.0-IV1', /^[\w.-]{1,20}$/),
    'message.timestamp.difference.max.ms': whole('long', undefined, 0n),
  }),
);

/** Returns a value as it is stored. @throws KafkaError `INVALID_CONFIG` */
export function checkedValue(name: string, value: string | null): string {
  const config = topicConfigs.get(name);
  if (config === undefined) {
    const message = `expected a setting of Kafka's topics, such as "retention.ms", found ${shown(name)}: correct it, or leave it out`;
    throw new KafkaError('INVALID_CONFIG', message);
  }
  const parsed = value === null ? undefined : config.parse(value.trim());
  if (parsed !== undefined) return parsed;
  throw new KafkaError('INVALID_CONFIG', `${name}: expected ${config.expected}, found ${shown(value)}`);
}

/** A client's text in an error. */
export function shown(text: string | null): string {
  return JSON.stringify(text?.slice(0, 64) ?? null);
}

function whole(type: 'int' | 'long', fallback: string | undefined, min: bigint): TopicConfig {
  const parse = (text: string): string | undefined => {
    const value = /^[+-]?\d{1,19}$/.test(text) ? BigInt(text) : undefined;
    return value !== undefined && value >= min && value <= maxima[type] ? `${value}` : undefined;
  };
  return { type, fallback, expected: `a whole number from ${min} to ${maxima[type]}`, parse };
}

function ratio(fallback: string): TopicConfig {
  const parse = (text: string): string | undefined =>
    /^[\d.eE+-]{1,24}$/.test(text) && Number(text) >= 0 && Number(text) <= 1 ? text : undefined;
  return { type: 'double', fallback, expected: 'a number from 0 to 1', parse };
}

function flag(fallback: string | undefined): TopicConfig {
  const config = matching('boolean', fallback, 'true or false', /^(true|false)$/);
  return { ...config, parse: (text) => config.parse(text.toLowerCase()) };
}

/** The first value is the default. */
function oneOf(...values: readonly string[]): TopicConfig {
  const parse = (text: string): string | undefined => values.find((value) => value === text);
  return { type: 'string', fallback: values[0], expected: `one of ${values.join(', ')}`, parse };
}

function replicaList(): TopicConfig {
  return list('', '"*", or up to 200 characters such as "0:1,1:2"', /^(\*|[\d:,]{0,200})$/);
}

function list(fallback: string, expected: string, pattern: RegExp): TopicConfig {
  const config = matching('list', fallback, expected, pattern);
  const parse = (text: string): string | undefined =>
    config.parse([...new Set(text.split(',').map((item) => item.trim()))].join(','));
  return { ...config, parse };
}

function matching(
  type: TopicConfig['type'],
  fallback: string | undefined,
  expected: string,
  pattern: RegExp,
): TopicConfig {
  return { type, fallback, expected, parse: (text) => (pattern.test(text) ? text : undefined) };
}
