/**
 * What nodes say to each other: the services for gossip, the cluster's key-value store and HTTP
 * requests to logs, framed connections for Raft, the handshake that begins each connection, and
 * protocol numbers.
 *
 * @packageDocumentation
 */
export * as coordinatorV1 from './generated/commitlog/coordinator/v1/coordinator.js';
export * as inspectionV1 from './generated/commitlog/inspection/v1/inspection.js';
export * as membershipV1 from './generated/commitlog/membership/v1/membership.js';
export * as peerV1 from './generated/commitlog/peer/v1/handshake.js';
export * as requestsV1 from './generated/commitlog/requests/v1/requests.js';
export * as systemV1 from './generated/commitlog/system/v1/system.js';
export { type Forwarded, forwardedHeaders } from './grpc/forwarded.js';
export type { Frames, FramesInit } from './grpc/frames.js';
export { type ConnectFramesInit, connectFrames } from './grpc/frames-client.js';
export type { FramesHandler } from './grpc/frames-server.js';
export { checkHandshake, type HandshakeSides } from './handshake.js';
export {
  type Feature,
  type Features,
  featuresAfter,
  featuresOf,
  peerProtocol,
  protocolNumbers,
  upgradeAdvice,
} from './protocol-numbers.js';
