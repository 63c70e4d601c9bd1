/**
 * Planted bugs: patches that are applied to a bundle. They show that a simulation would notice a
 * real bug.
 *
 * @packageDocumentation
 */
export { type BundleInit, bundleWorker } from './bundle.js';
export { type Hunt, type HuntedSeed, type HuntInit, hunt, tellHunt } from './hunt.js';
export { type Mutant, type Patch, patched } from './mutant.js';
