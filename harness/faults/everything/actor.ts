import type { Commitlog } from '@commitlog/client';
import type { SeededRandom } from '@commitlog/simulation';
import type { Network } from '../../cluster/network.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import type { Numbered } from '../../load/ledger.js';
import type { Load } from '../../load/load.js';
import type { LoopDisks } from '../disk.js';
import type { Model } from './model.js';
import type { Operator } from './operator.js';

/** What all actors share. */
export interface World {
  readonly cluster: ProcessCluster;
  readonly disks: LoopDisks;
  readonly network: Network;
  readonly model: Model;
  readonly operator: Operator;
  /** The length of the run, without the time in which the programs catch up. */
  readonly durationMs: number;
  /** Programs that stop when the time is over. */
  readonly writers: Load;
  /** Programs that stop when all actors have finished. */
  readonly readers: Load;
  /** Each fault waits for these before it begins. */
  readonly beforeFault: (() => Promise<void>)[];
  /** Connects a new program. The value of each record is its key and number. */
  readonly connect: () => Promise<Commitlog<Numbered>>;
  /** Adds a line to the file `events.log`. */
  readonly note: (line: string) => void;
}

/** Something that the operator does again and again, at the same time as all other actions. */
export interface Action {
  readonly name: string;
  /** The mean pause before each time. */
  readonly everyMs: number;
  readonly run: (random: SeededRandom) => Promise<unknown>;
}

/** The part that one feature plays once its programs are running. */
export interface Part {
  readonly actions?: readonly Action[];
  /** Judges its programs, after all actions and writers have ended. */
  readonly finish?: () => Promise<unknown>;
}

/** Starts the programs of one feature. */
export type Actor = (world: World, random: SeededRandom) => Promise<Part>;
