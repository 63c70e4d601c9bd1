/**
 * Names that only the other packages of Commitlog use. They may change with any release.
 *
 * @internal
 */

export { toStoreError, withCatalog } from './calls/catalog-errors.js';
export { anyAction, groupPermissionsText, mayUseGroup } from './calls/permissions.js';
export { deadLetterSourceOf, isSourceDenied } from './calls/source-denials.js';
export { localSession, type RecordSession } from './local-session.js';
export { partitionPermissionsText } from './partitioned-administration.js';
export { StallWatch } from './reads/stall-watch.js';
export { Inspection, type InspectionComponents, type Inspector } from './recovery/inspection.js';
export { LogRecovery, type LogRecoveryComponents } from './recovery/log-recovery.js';
export { verifyLogs } from './recovery/verify-logs.js';
export { CatchUp } from './replicas/catch-up.js';
export { deleteDirectory } from './replicas/delete-directory.js';
export type { SharedLogSettings } from './replicas/hosted-log.js';
export { carrierSegmentBytesMax } from './replicas/replica-settings.js';
export { SealDelivery } from './replicas/seal-delivery.js';
export { sealSender } from './replicas/send-seal.js';
export { batchOf } from './requests/replica-appends.js';
export { gapsRefused, needsUpgrade, toApiError } from './routing/errors.js';
export type { Logs } from './routing/routes.js';
