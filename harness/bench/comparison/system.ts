import type { ProcessCluster, ProcessSettings } from '../../cluster/process-cluster.js';
import type { Driver } from './driver.js';

/** Servers and their client, which a benchmark compares with others. */
export interface System<C> {
  /** For people. Default: its name in the benchmark's table. */
  readonly title?: string;
  /** For nodes of Commitlog. */
  readonly nodes?: ProcessSettings;
  /** A JVM gains speed in steps, so its rate can look level long before it is. Default: 0. */
  readonly firstWarmUpMsMin?: number;
  /**
   * Downloads or builds the programs, if this did not happen before.
   *
   * @returns why this machine cannot run the system; `undefined` if it can
   */
  prepare(): Promise<string | undefined>;
  /**
   * Starts the system and its client.
   *
   * @param cluster has certificates and ports for three nodes. The caller ends their processes
   */
  start(cluster: ProcessCluster): Promise<C>;
}

/** The figure that all loads have. The warm-up waits until it is level. */
export interface Throughput {
  readonly recordsPerSecond: number;
}

/** The commands of a system's client. Each benchmark defines its own setups and loads. */
export interface Client<Figures extends Throughput> {
  /** The client's process, unless it runs in this one. */
  readonly driver?: Driver;
  /** Creates a log, and connects to it. */
  open?(setup: string): Promise<void>;
  /** Runs a load for this time. It may go on until the next command. */
  load(load: string, ms: number): Promise<Figures>;
  /** Waits until every record is acknowledged, and has arrived at its reader. */
  drain?(): Promise<void>;
  /** Deletes the log. */
  close?(): Promise<void>;
}

const openMsMax = 300_000;
/** A command has failed if it takes this much longer than it should. */
export const answerMsMax = 180_000;

/** Sends each command as a line, such as `load lone 4000`. */
export function clientIn<Figures extends Throughput>(driver: Driver): Client<Figures> {
  return {
    driver,
    open: (setup) => driver.ask(`open ${setup}`, openMsMax),
    load: (load, ms) => driver.ask(`load ${load} ${ms}`, ms + answerMsMax),
    drain: () => driver.ask('drain', answerMsMax),
    close: () => driver.ask('close', answerMsMax),
  };
}
