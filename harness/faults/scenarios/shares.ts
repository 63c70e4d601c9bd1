import type { SharesScenario } from '../stage.js';

/** Workers share the keys of one log through kills: see `../shares/shares.ts`. */
export const shares: SharesScenario = { name: 'shares', isShares: true };
