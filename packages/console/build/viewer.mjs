import { viewerOf } from '../../../scripts/build/viewers.mjs';

/** `#viewer`, when the package runs from its sources. */
export const viewer = () => viewerOf('console');
