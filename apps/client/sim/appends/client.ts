import type { Fleet } from '@commitlog/agent/sim/fleet.js';
import type { World } from '@commitlog/simulation/cluster';
import type { Attempt } from './history.js';

export const mebibyte = 2 ** 20;

export interface ClientComponents {
  readonly world: World;
  readonly fleet: Fleet;
}

/** A program that appends records. */
export interface Client {
  readonly name: string;
  /** Resolves when the client accepts another record for this log. Never rejects. */
  append(log: string, attempt: Attempt): Promise<void>;
  /** Gives up the unanswered records. */
  close(): Promise<void>;
}
