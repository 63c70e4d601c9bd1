/**
 * The record batch: build, stamp, check, and read without copying. The network, the disk and all
 * replicas use the same bytes.
 *
 * ```ts
 * const batch = encodeBatch([{ value: Buffer.from('hello') }]);
 * admitBatch(batch);
 * stampBatch(batch, { index: 1, term: 1, baseOffset: 0, appendTime: 1_700_000_000_000 });
 * checkBatch(batch);
 * for (const record of records(batch)) console.log(record.offset, record.value.toString());
 * ```
 *
 * @packageDocumentation
 */

export { type AdmitOptions, admitBatch } from './admit.js';
export { blankOf, encodeBlank } from './blank.js';
export { type Crc32, useCrc32 } from './body-crc.js';
export { type EncodeOptions, encodeBatch, encodeControlBatch } from './build.js';
export { BatchBuilder, type BuilderLimits } from './builder.js';
export { canonicalBatch } from './canonical.js';
export { addedCountOf, carriedAppend, carriedRestoration } from './carried.js';
export { checkBatch, checkHeader, hasIntactBody } from './check.js';
export {
  type CompactionView,
  isLocalTombstone,
  isStub,
  isTombstone,
  localNullHeader,
  mayHaveMissedDeletion,
  neverCompacted,
  tombstoneMsDefault,
} from './compacted.js';
export { compressBatch, decompressBatch, plainLengthOf } from './compression.js';
export { BatchError, type BatchErrorCode, type BatchErrorValues } from './errors.js';
export type { ProducerFields } from './finish.js';
export {
  currentSourceOf,
  deadLetterHeaders,
  earlierLetterHeader,
  inputOffsetAfter,
  isDeadLetterOf,
  letterChecksumOf,
  originalHeaders,
  type ResultEnd,
  type ResultSource,
  type ResultStep,
  replayedHeaders,
  replayGroupOf,
  resultSourceOf,
  sourceHeaderOf,
} from './group-headers.js';
export {
  appendTimeOf,
  attributesOf,
  type BatchHeader,
  type BatchType,
  baseOffsetOf,
  baseSequenceOf,
  batchTypes,
  bodyCrcOf,
  type ControlBatchType,
  countOf,
  headerBytes,
  headerCrcOf,
  indexOf,
  isBlank,
  isCompressed,
  lengthOf,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  readHeader,
  recordCountOf,
  termOf,
  typeOf,
} from './header.js';
export {
  type KeptHeader,
  KeptWriter,
  type KeptWriterSettings,
  keepableBatches,
  keptBatchesOf,
  keptHeaderOf,
} from './kept.js';
export {
  type BatchLimits,
  batchBytesMaxDefault,
  batchBytesMaxFor,
  batchBytesMaxLargest,
  recordBytesMaxLargest,
} from './limits.js';
export {
  type BatchesOptions,
  batches,
  type RecordHeaderView,
  type RecordView,
  records,
  recordsFrom,
  requestOf,
} from './read.js';
export { nullHeader, type RecordHeader, type RecordInput } from './record.js';
export { encodeRequestBatch, hasRequest } from './request.js';
export { deliveryHeaders, deliveryOf, headerTextOf, scheduleHeaders } from './schedule-headers.js';
export { type Stamp, type StampOptions, setBaseSequence, stampBatch } from './stamp.js';
export { baseTimeOf } from './walk.js';
