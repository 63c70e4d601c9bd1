import type { Handlers } from '@commitlog/kafka';
import type { Logger } from '@commitlog/runtime';
import type { ClusterNode } from '../assembly/cluster-node.js';
import type { KafkaClient } from './client.js';
import { consumerGroupHandlers } from './consumer-groups.js';
import { type FetchComponents, fetchHandlers } from './fetch.js';
import type { TopicCreation } from './first-use.js';
import { groupAdministrationHandlers } from './group-administration.js';
import { groupMemberHandlers } from './group-members.js';
import { groupOffsetHandlers } from './group-offsets.js';
import { epochHandlers } from './leader-epochs.js';
import { listOffsetsHandlers } from './list-offsets.js';
import type { MatchedTopicsComponents } from './matched-topics.js';
import { type MetadataComponents, metadataHandlers } from './metadata.js';
import { type MonitoringComponents, monitoringHandlers } from './monitoring.js';
import { type ProduceComponents, produceHandlers } from './produce.js';
import { ReadReplicas } from './read-replicas.js';
import { throttledHandlers } from './throttling.js';
import { topicAdministrationHandlers } from './topic-administration.js';
import { topicConfigsHandlers } from './topic-configs.js';

export interface HandlersComponents
  extends MetadataComponents,
    MatchedTopicsComponents,
    MonitoringComponents,
    ProduceComponents,
    Omit<FetchComponents, 'replicas'> {
  readonly node: ClusterNode;
  readonly logger: Logger;
  readonly creation: TopicCreation;
}

/** The handlers of all requests, for one client. */
export function handlersOf(client: KafkaClient, components: HandlersComponents): Handlers {
  const forFetch = { ...components, replicas: new ReadReplicas(client, components) };
  const handlers = {
    ...metadataHandlers(client, components),
    ...monitoringHandlers(client, components),
    ...produceHandlers(client, components),
    ...epochHandlers(client, components, (requireEpoch) => fetchHandlers(client, { ...forFetch, requireEpoch })),
    ...listOffsetsHandlers(client, components),
    ...groupMemberHandlers(client, components),
    ...consumerGroupHandlers(client, components),
    ...groupOffsetHandlers(client, components),
    ...groupAdministrationHandlers(client, components),
    ...topicAdministrationHandlers(client, components),
    ...topicConfigsHandlers(client, components),
  };
  return { ...handlers, ...throttledHandlers(handlers, client.caller, components.node.broker) };
}
