/**
 * Deterministic implementations of the interfaces of `@commitlog/runtime`: a clock that moves when
 * told to, random numbers from a seed, a disk that loses power, and a faulty network.
 *
 * @packageDocumentation
 */
export { SimulatedClock, type SimulatedClockInit } from './clock.js';
export {
  type CrashOptions,
  type CrashState,
  type DiskImage,
  type DiskSpeed,
  DiskThreads,
  type Failure,
  type Fault,
  faults,
  type InjectedFailure,
  type Operation,
  type OperationMethod,
  PosixError,
  PowerCutError,
  SimulatedDisk,
  type SimulatedDiskInit,
  type SyncStall,
} from './disk/index.js';
export { SeededRandom } from './random.js';
export { seedsFrom } from './seeds.js';
export { EventQueue, type LinkQuality, SimulatedNetwork, Sometimes } from './world/index.js';
