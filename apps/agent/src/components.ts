/**
 * The parts of a node, for programs that compose their own or replace files, clock and network.
 *
 * @packageDocumentation
 */

export { GrpcTransport, type GrpcTransportComponents, type GrpcTransportInit } from '@commitlog/cluster';
export { GossipExchanges, type GossipExchangesComponents } from '@commitlog/cluster/internal';
export {
  DeadLetters,
  type DeadLettersComponents,
  GroupCoordinator,
  type GroupCoordinatorComponents,
  type LogPosition,
  type LogPositions,
} from '@commitlog/groups';
export {
  decodeCursor,
  decodeGroup,
  decodeLatest,
  encodeCursor,
  encodeGroup,
  firstCursor,
  groupKeys,
  type LatestCursors,
  latestOf,
  parseGroupKey,
  type StoredCursor,
  type StoredGroup,
} from '@commitlog/groups/internal';
export type { AgentComponents, HttpListener } from './agent.js';
export type { ClusterNode } from './assembly/cluster-node.js';
export { LogService, type LogServiceComponents } from './embedded-log-service.js';
export type { ClusterServer } from './grpc/listener.js';
export type { EndpointAnswer, EndpointRequest } from './observability/endpoints.js';
