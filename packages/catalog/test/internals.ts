/** Names that only the tests and simulations of other packages use. This file is not published. */

export { balancingMoves, leaderChanges } from '../src/placement/balance.js';
export { CopyLimit } from '../src/placement/copy-limit.js';
export { notFound } from '../src/records/catalog-error.js';
export { entryOf, readEntry } from '../src/records/catalog-records.js';
export { LogRecovery } from '../src/recovery/log-recovery.js';
export { remoteInspector } from '../src/recovery/replicas-service.js';
export { deleteDirectory } from '../src/replicas/delete-directory.js';
export { SealDelivery, type SendSeal } from '../src/replicas/seal-delivery.js';
export { Sealer } from '../src/replicas/sealer.js';
