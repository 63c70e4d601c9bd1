/** A row is one load, which runs on Commitlog and on its peer. */
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import type { System } from '../comparison/system.js';

export interface Row {
  /** `area/load`, for --only. */
  readonly name: string;
  readonly title: string;
  readonly target?: Target;
  /** How many times as long as others this row warms up. A JVM needs more time. Default: 1. */
  readonly warmUpFactor?: number;
  readonly commitlog: Side;
  readonly peer?: Side;
}

/** The worst figure that we accept. A `speed` of 2 is twice the rate, or half the time. */
export type Target =
  | { readonly figure: number }
  | { readonly speed: number; readonly of: 'peer' | 'baseline' }
  | { readonly speed: number; readonly of: 'row'; readonly row: string };

export interface Side<Client = unknown> {
  readonly systemOf: SystemOf<Client>;
  load(client: Client, context: Context): Promise<Measure>;
}

/** Rows with the same function share their servers. A peer ignores the checkout. */
export type SystemOf<Client> = (checkout: string) => System<Client>;

/** Writes the inputs of a row, which is not measured. */
export type Load<Client> = (client: Client, context: Context) => Promise<Measure>;

export interface Measure {
  readonly unit: Unit;
  /**
   * Runs the load for about this time, and at least once.
   *
   * @returns the figure
   * @throws Error if a result is wrong
   */
  slice(ms: number): Promise<number>;
}

export type Unit = 'ms' | '/s';

export interface Context {
  readonly cluster: ProcessCluster;
  /** The checkout whose build is measured. */
  readonly checkout: string;
  /** Applies --scale to the size of an input. */
  readonly scaled: (count: number) => number;
  /** Writes an input that several rows read, unless these servers have it already. */
  readonly once: (name: string, write: () => Promise<unknown>) => Promise<unknown>;
  /** Adds a check or a clean-up, which runs after the last slice. */
  readonly afterwards: (step: () => unknown) => void;
}

export function on<Client>(systemOf: SystemOf<Client>, load: Load<Client>): Side {
  return { systemOf, load };
}

/** @returns a function that gives a row the same load on both systems */
export function onBoth<Client>(
  commitlog: SystemOf<Client>,
  peer: SystemOf<Client>,
): (load: Load<Client>) => Pick<Row, 'commitlog' | 'peer'> {
  return (load) => ({ commitlog: on(commitlog, load), peer: on(peer, load) });
}
