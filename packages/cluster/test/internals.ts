/** Names that only the tests and simulations of other packages use. This file is not published. */

export type { StorageIds } from '../src/identity/data-directory.js';
export { blame, openRepaired } from '../src/identity/member-repair.js';
export { encodeClusterState } from '../src/members/cluster-state.js';
export { lingerMs } from '../src/members/hand-over.js';
export { isDiskFull, storageTags } from '../src/members/roster.js';
export { VoterClocks } from '../src/members/voter-clocks.js';
export type { Network, NodeTransport } from '../src/node/network.js';
export { claimSender } from '../src/node/space-claims.js';
export { identify } from '../src/peers/identify.js';
export { keyIdOf } from '../src/peers/keyring-file.js';
export { CommitFile } from '../src/quarantine/commit-file.js';
