/**
 * Names that only the other packages of Commitlog use. They may change with any release.
 *
 * @internal
 */

export type { LogInBackup, WantedRestore } from '@commitlog/catalog';
export {
  contentTypeOf,
  defaultSettings,
  isForksOnly,
  isPlaced,
  logsMax,
  partitionedNameOf,
  startOf,
} from '@commitlog/catalog/internal';
export { toStoreError, withCatalog } from './calls/catalog-errors.js';
export { traitsOf } from './calls/log-traits.js';
export { anyAction, groupActions, groupPermissionsText, partitionPermissionsText } from './calls/permissions.js';
export { isSourceDenied } from './calls/source-denials.js';
export type { Throttle, Traffic } from './quotas/throttle.js';
export { isBlocked, stableEndOf } from './reads/stable-end.js';
export { batchOf } from './requests/replica-appends.js';
export { gapsRefused, toApiError } from './routing/errors.js';
