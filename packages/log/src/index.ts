/**
 * A crash-safe segmented log of record batches on disk.
 *
 * ```ts
 * import { openLog } from '@commitlog/log';
 * import { encodeBatch } from '@commitlog/record';
 * import { nodeClock, nodeFiles } from '@commitlog/runtime/node';
 *
 * const log = await openLog({ dir: './data' }, { files: nodeFiles, clock: nodeClock });
 * await log.append(encodeBatch([{ value: Buffer.from('hello') }]));
 * for await (const { offset, value } of log.records({ from: 'start' })) {
 *   console.log(offset, value.toString());
 * }
 * await log.close();
 * ```
 *
 * @packageDocumentation
 */
export type { Damage } from './damage.js';
export { isNoSpace, LogError, type LogErrorCode, type LogErrorFields } from './errors.js';
export type { CheckpointKey } from './format/checkpoint.js';
export { type HardState, initialHardState } from './format/hard-state.js';
export type { SealedSegment } from './format/manifest.js';
export { Journal, type JournalComponents, type JournalSettings, openJournal } from './journal/journal.js';
export { type JournalPlace, readJournal, StoredJournal } from './journal/stored-journal.js';
export type { Appended, AppendOptions, FollowRequest, Log, TrimOptions } from './log.js';
export type { FetchBatches } from './mending.js';
export type { OfflineComponents } from './offline/files-of-log.js';
export { inspectLog, type LogDescription, type SegmentDescription } from './offline/inspect.js';
export { type ReadOnlyLog, readLog } from './offline/read.js';
export { type Finding, type Verification, type VerifySettings, verifyLog } from './offline/verify.js';
export { type WholeLog, writeLog } from './offline/write.js';
export { type LogComponents, openLog } from './open.js';
export { type LogPosition, origin } from './position.js';
export { slicesAndDamage } from './readable.js';
export type { Cursor, ReadFrom, ReadRequest, Slice } from './reader.js';
export { checkRetention, type LogPart, type RetentionPolicy, retentionStart } from './retention.js';
export type { Target } from './segment.js';
export { positionAfter } from './sequence.js';
export type { LogSettings } from './settings.js';
export { Watermark } from './watermark.js';
