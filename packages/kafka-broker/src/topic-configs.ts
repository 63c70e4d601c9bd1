import { isDeepStrictEqual } from 'node:util';
import type { LogSettings, Session } from '@commitlog/broker';
import { defaultSettings } from '@commitlog/broker';
import { type Handlers, KafkaError, type RequestOf } from '@commitlog/kafka';
import type { KafkaClient } from './client.js';
import type { TopicCreation } from './first-use.js';
import { checkedValue, configTypes, shown, type TopicConfig, topicConfigs } from './topic-config-table.js';
import { outcomesOf, type TopicRequestComponents } from './topic-requests.js';
import {
  checkedConfigs,
  configsOf,
  requireDistinct,
  settingsOf,
  type TopicConfigs,
  type TopicSettings,
  withRestoredLimits,
} from './topic-settings.js';
import type { Topic } from './topics.js';

export interface TopicConfigsComponents extends TopicRequestComponents {
  /** The size of the largest batch that the cluster accepts now. */
  readonly batchBytesMax: () => number;
  readonly creation: TopicCreation;
}

/** A setting in a response. */
export interface ConfigEntry {
  readonly name: string;
  readonly value: string;
  readonly configSource: number;
  readonly configType: number;
  readonly readOnly: boolean;
}

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

type Edit = RequestOf<'IncrementalAlterConfigs'>['resources'][number]['configs'][number];

const resourceTypes = { topic: 2, broker: 4 } as const;
const sources = { topic: 1, broker: 4, default: 5 } as const;
const operations = { set: 0, delete: 1, append: 2, subtract: 3 } as const;

/** Describes the settings of topics and brokers, and changes those of topics. */
export function topicConfigsHandlers(client: KafkaClient, components: TopicConfigsComponents): Handlers {
  const answer = async <Item extends Resource, Result>(
    items: readonly Item[],
    handle: (item: Item, session: Session) => Promise<Result>,
  ) => {
    const keyOf = ({ resourceType, resourceName }: Item): string => `${resourceType} ${resourceName}`;
    const outcomes = await outcomesOf({ items, keyOf, handle }, client, components);
    return outcomes.map(([{ resourceType, resourceName }, outcome]) => ({ resourceType, resourceName, ...outcome }));
  };

  const topicOf = async ({ resourceType, resourceName }: Resource, isCurrent: boolean): Promise<Topic> => {
    if (resourceType === resourceTypes.topic) return await client.topics.find(resourceName, { isCurrent });
    const message = `expected the resource type of topics (2), found ${resourceType}: a node has its other settings in its configuration`;
    throw new KafkaError('INVALID_REQUEST', message);
  };

  const alter = (
    topic: Topic,
    change: (before: TopicConfigs) => TopicConfigs,
    isDryRun: boolean,
    session: Session,
  ): Promise<void> =>
    session.logs.update(topic, (settings) => {
      const configs = withRestoredLimits(
        change(configsOf(settings)),
        settings.retention,
        components.creation.retention,
      );
      const changed = differences(topic.name, settings, settingsOf(configs));
      return isDryRun || Object.keys(changed).length === 0 ? undefined : changed;
    });

  return {
    async DescribeConfigs({ resources, includeSynonyms }) {
      // A change on another node must be visible, and the first lookup learns all changes.
      let isCurrent = true;
      const entriesOf = async (resource: Resource): Promise<readonly ConfigEntry[]> => {
        if (resource.resourceType === resourceTypes.broker)
          return brokerEntries(resource.resourceName, client, components);
        const { settings } = await topicOf(resource, isCurrent);
        isCurrent = false;
        return topicEntries(settings, components);
      };
      const results = await answer(resources, async (resource) => {
        // Some clients send an empty list for "all".
        const keys = new Set(resource.configurationKeys);
        const entries = (await entriesOf(resource)).filter(({ name }) => keys.size === 0 || keys.has(name));
        const configs = entries.map((entry) => ({ ...entry, isDefault: entry.configSource === sources.default }));
        return { configs: includeSynonyms ? configs.map(withSynonym) : configs };
      });
      return { results };
    },

    AlterConfigs: async ({ resources, validateOnly }) => ({
      responses: await answer(resources, async (resource, session) => {
        await alter(await topicOf(resource, true), () => checkedConfigs(resource.configs), validateOnly, session);
        return {};
      }),
    }),

    IncrementalAlterConfigs: async ({ resources, validateOnly }) => ({
      responses: await answer(resources, async (resource, session) => {
        await alter(await topicOf(resource, true), (before) => edited(before, resource.configs), validateOnly, session);
        return {};
      }),
    }),
  };
}

/** All settings of a topic, with the defaults. */
export function topicEntries(
  settings: TopicSettings,
  { batchBytesMax }: Pick<TopicConfigsComponents, 'batchBytesMax'>,
): readonly ConfigEntry[] {
  const configs = configsOf(settings);
  return [...topicConfigs].flatMap(([name, { type, fallback }]) => {
    const value = configs.get(name) ?? (name === 'max.message.bytes' ? `${batchBytesMax()}` : fallback);
    const configSource = configs.has(name) ? sources.topic : sources.default;
    return value === undefined ? [] : { name, value, configSource, configType: configTypes[type], readOnly: false };
  });
}

/** The settings that tools read to learn the defaults of topics. All nodes have the same ones. */
function brokerEntries(
  id: string,
  { brokers }: KafkaClient,
  components: TopicConfigsComponents,
): readonly ConfigEntry[] {
  // The empty name stands for the settings that were changed at run time.
  if (id === '') return [];
  const ids = [...brokers.all().values()].map(({ nodeId }) => `${nodeId}`);
  if (!ids.includes(id)) {
    throw new KafkaError('INVALID_REQUEST', `expected the id of a broker (${ids.join(', ')}), found ${shown(id)}`);
  }
  const values: readonly (readonly [string, TopicConfig['type'], unknown])[] = [
    ['auto.create.topics.enable', 'boolean', components.creation.atFirstUse !== 'nothing'],
    ['broker.id', 'int', id],
    ['default.replication.factor', 'int', defaultSettings.replicas],
    ['delete.topic.enable', 'boolean', true],
    ['log.cleanup.policy', 'list', 'delete'],
    ['log.message.timestamp.type', 'string', 'CreateTime'],
    ['log.retention.bytes', 'long', components.creation.retention.maxBytes ?? -1],
    ['log.retention.ms', 'long', components.creation.retention.maxAgeMs ?? -1],
    ['message.max.bytes', 'int', components.batchBytesMax()],
    ['min.insync.replicas', 'int', 1],
    ['node.id', 'int', id],
    ['num.partitions', 'int', components.creation.partitions],
  ];
  return values.map(([name, type, value]) => {
    return { name, value: String(value), configSource: sources.broker, configType: configTypes[type], readOnly: true };
  });
}

function withSynonym(entry: ConfigEntry): ConfigEntry & { readonly synonyms: readonly object[] } {
  const { name, value, configSource: source } = entry;
  return { ...entry, synonyms: [{ name, value, source }] };
}

/** Only these fields are written, so that a partition keeps its own values of the others. */
function differences(name: string, before: LogSettings, after: TopicSettings): Partial<LogSettings> {
  const { retention, compaction, kafka = {} } = after;
  if (compaction === undefined && before.compaction !== undefined) {
    const message = `cleanup.policy: expected a value with "compact", because "${name}" is compacted, which cannot be turned off`;
    throw new KafkaError('INVALID_CONFIG', message);
  }
  return {
    ...(!isDeepStrictEqual(retention, before.retention) && { retention }),
    ...(compaction && !isDeepStrictEqual(compaction, before.compaction) && { compaction }),
    ...(!isDeepStrictEqual(kafka, before.kafka ?? {}) && { kafka }),
  };
}

/** @throws KafkaError `INVALID_CONFIG`, `INVALID_REQUEST` */
function edited(before: TopicConfigs, edits: readonly Edit[]): TopicConfigs {
  requireDistinct(edits);
  const configs = new Map(before);
  for (const edit of edits) {
    const { name, configOperation, value } = edit;
    // Also an unknown one: MirrorMaker deletes each setting that has its default in the source.
    if (configOperation === operations.delete) configs.delete(name);
    else configs.set(name, checkedValue(name, configOperation === operations.set ? value : editedList(before, edit)));
  }
  return configs;
}

function editedList(before: TopicConfigs, { name, configOperation, value }: Edit): string | null {
  if (configOperation !== operations.append && configOperation !== operations.subtract) {
    throw new KafkaError('INVALID_REQUEST', `expected an operation from 0 to 3, found ${configOperation}`);
  }
  const config = topicConfigs.get(name);
  if (config === undefined || value === null) return value;
  if (config.type !== 'list') throw new KafkaError('INVALID_CONFIG', `${name} is not a list: set or delete it`);
  const itemsOf = (text = ''): string[] => text.split(',').flatMap((item) => item.trim() || []);
  const [items, given] = [itemsOf(before.get(name) ?? config.fallback), itemsOf(value)];
  const isAppend = configOperation === operations.append;
  return (isAppend ? [...items, ...given] : items.filter((item) => !given.includes(item))).join(',');
}
