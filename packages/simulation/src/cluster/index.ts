/**
 * A simulated cluster of Raft members with their disks, clocks and faults, for whole services such
 * as a replicated log.
 *
 * @packageDocumentation
 */
export { type Caller, Cluster, type ClusterInit, type ClusterPlan, faultStates } from './cluster.js';
export {
  describe,
  type NoAnswer,
  type ProcessComponents,
  type RaftMember,
  type Service,
  SimulatedMember,
  storageIdOf,
} from './member.js';
export { type RunComponents, runWorld } from './run.js';
export type { Slowness } from './turns.js';
export { Violation, World, type WorldPlan } from './world.js';
