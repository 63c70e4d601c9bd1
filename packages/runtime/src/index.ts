/**
 * Interfaces for the clock, random numbers, files and sockets, small enough for a simulation to
 * implement. The implementations for Node.js are in `@commitlog/runtime/node`, so that pure
 * packages do not load them.
 *
 * @packageDocumentation
 */
export { mapAtOnce } from './at-once.js';
export { Backoff, type BackoffRange, backoffMs } from './backoff.js';
export { bufferOf } from './buffer-of.js';
export { BufferPool } from './buffer-pool.js';
export { childController } from './child-controller.js';
export { type Clock, sleep, type Timer } from './clock.js';
export {
  ConnectionLimit,
  type ConnectionLimitSettings,
  type LimitedSocket,
  listenBacklog,
  type OnConnectionLimit,
} from './connection-limit.js';
export { fileProblemOf, isFileError } from './file-problem.js';
export { createFile, type FileReplacement, replaceFile, type StagedFile, stageFile } from './file-replacement.js';
export {
  type DiskSpace,
  directBlockBytes,
  type FileAccess,
  type Files,
  hasErrorCode,
  type Lock,
  LockedError,
  type OpenFile,
  type OpenMode,
  readIfThere,
  removeIfThere,
  type SyncTiming,
} from './files.js';
export { isError } from './is-error.js';
export { jsonField, jsonNumberText } from './json-field.js';
export type { Logger } from './logger.js';
export { defaultContentType, isJson, mediaTypeOf } from './media-type.js';
export type { Address, ByteStream, DatagramSocket, Datagrams, StreamListener, Streams } from './network.js';
export { NewFiles } from './new-files.js';
export { Pace } from './pace.js';
export {
  byteUnits,
  clearerUnit,
  exactText,
  isWithoutUnit,
  parseQuantity,
  quantityText,
  timeUnits,
  type Units,
} from './quantity.js';
export { Queue } from './queue.js';
export { type Random, randomBelow } from './random.js';
export {
  FilterError,
  type FilteredRecord,
  isText,
  type RecordFilter,
  recordFilter,
  textFilter,
} from './record-filters.js';
export { type Repetition, repeat } from './repeat.js';
export { exposureOf } from './secret-file.js';
export { editDistance, nameAdvice } from './spelling.js';
export { TaskLimit } from './task-limit.js';
export { decodeText } from './text-file.js';
export { withTimeout } from './timeout.js';
export { collectInTurns, visitInTurns } from './turns.js';
export { unpooled, unpooledCopy } from './unpooled.js';
export { untilAborted } from './until-aborted.js';
export { Wakeup } from './wakeup.js';
