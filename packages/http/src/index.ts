/**
 * HTTP access to streams by the Durable Streams protocol.
 *
 * ```ts
 * const gateway = createGateway({ host: '127.0.0.1', port: 7656 }, { store, authorize, clock });
 * await gateway.start();
 * ```
 *
 * @packageDocumentation
 */

export type { Authorize, Refusal, StreamAction, Visit, Visitor } from './access.js';
export { type Body, BodyMemory, readBody } from './body.js';
export { StreamError, type StreamErrorCode } from './errors.js';
export { createGateway } from './gateway.js';
export { MemoryStreamStore } from './memory-store.js';
export type { FoundValue, KeyedRecord, RecordPage, RecordStore, RecordsStart } from './record-store.js';
export type { EndedRequest } from './request-end.js';
export type { EntryPage, NewEntry, PendingEntry, ScheduleStore, WantedEntries } from './schedule-store.js';
export type { Gateway, GatewayComponents, GatewaySettings, Throttle, TlsIdentity } from './settings.js';
export type {
  Append,
  AppendResult,
  Caller,
  CreatedStream,
  Follow,
  Fork,
  NewStream,
  Page,
  Partitions,
  ProducerRequest,
  Read,
  StreamSettings,
  StreamState,
  StreamStore,
} from './stream-store.js';
