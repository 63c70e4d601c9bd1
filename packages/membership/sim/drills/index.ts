import { brokenLink } from './broken-link.js';
import { firewalled } from './firewalled.js';
import { givenUp } from './given-up.js';
import { lossyLeave } from './lossy-leave.js';
import { stalledOfThree } from './stalled.js';
import { unheardJoin } from './unheard-join.js';
import { unheardObjection } from './unheard-objection.js';

/** Small clusters with one specific problem each, in addition to large ones with any faults. */
export const drills: readonly ((seed: string) => void)[] = [
  stalledOfThree,
  firewalled,
  brokenLink,
  givenUp,
  lossyLeave,
  unheardObjection,
  unheardJoin,
];
