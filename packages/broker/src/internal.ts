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
export { batchOf } from './requests/replica-appends.js';
export { gapsRefused, needsUpgrade, toApiError } from './routing/errors.js';
export type { Logs } from './routing/routes.js';
