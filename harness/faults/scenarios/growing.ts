import { runGrowing } from '../growing/growing.js';
import type { OwnScenario } from '../stage.js';

/** A log gets more partitions under load. */
export const growing: OwnScenario = { name: 'growing', run: ({ cluster, cleanups }) => runGrowing(cluster, cleanups) };
