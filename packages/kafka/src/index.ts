/**
 * The server side of the Kafka protocol: connections that call a table of handlers, and conversion
 * between Kafka's record batches and those of `@commitlog/record`. Uses no sockets and no clock.
 *
 * @packageDocumentation
 */
export {
  type ConnectionParts,
  type ConnectionSettings,
  KafkaConnection,
  type Transport,
} from './connection/connection.js';
export {
  type Handler,
  type HandlerName,
  type Handlers,
  keyTypes,
  type RequestContext,
  type RequestOf,
  type ResponseOf,
} from './connection/handlers.js';
export { MemoryBudget } from './connection/memory-budget.js';
export type { BearerCredentials, Credentials, Sasl, SaslPlain } from './connection/sasl.js';
export { type DuplexStream, type StreamParts, serveStream } from './connection/stream.js';
export { errorCodes, KafkaError, type KafkaErrorCode } from './errors.js';
export type { Assignment, Subscription } from './generated/types.js';
export type { Limits } from './limits.js';
export {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
} from './messages/consumer-protocol.js';
export { noTopicId } from './messages/interpreter.js';
export {
  type DecompressionQuota,
  type FromKafkaOptions,
  fromKafkaBatch,
  isTransactional,
  type SequenceNumber,
  sequenceNumberOf,
} from './records/from-kafka.js';
export {
  gapMarkerAt,
  type KafkaBatches,
  setLeaderEpoch,
  type ToKafkaOptions,
  toKafkaBatches,
} from './records/to-kafka.js';
