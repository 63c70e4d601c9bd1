/**
 * Parts of the batch format, for code that converts batches without an object for each record.
 * These functions do not check their arguments.
 *
 * @packageDocumentation
 */
export { batchWithin, type RecordPlace, stretchOf, stubOf } from './compacted.js';
export { plainOf } from './compression.js';
export { defaultTimeOf, isSelfChosen, selfChosenIdMin } from './default-time.js';
export { finishBatch } from './finish.js';
export { decompressBlockAt, lz4RatioMax } from './lz4.js';
export { RecordView } from './read.js';
export { nullHeader } from './record.js';
export { requestHeader } from './request.js';
export { setProducer } from './stamp.js';
export { VarintReader, varintBytes, writeVarint } from './varint.js';
export { baseTimeBytes, none, RecordWalk, requireUtf8 } from './walk.js';
