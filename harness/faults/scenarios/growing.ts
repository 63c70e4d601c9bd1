import type { GrowingScenario } from '../stage.js';

/** A log gets more partitions under load: see `../growing/growing.ts`. */
export const growing: GrowingScenario = { name: 'growing', isGrowing: true };
