import type { Clock } from '@commitlog/runtime';
import type { Directory } from '../cluster/directory.js';
import type { ZoneServers } from '../cluster/zone-servers.js';
import type { ServerChoice } from '../shared/shared-calls.js';

export interface ZonePreferenceComponents {
  readonly zone: Pick<ZoneServers, 'bestOf'>;
  readonly directory: Pick<Directory, 'servers'>;
  readonly clock: Clock;
}

/** Long enough for a leader to notice that a follower is silent, and for the client to learn it. */
const avoidMs = 15_000;

/** Decides which servers one read of a client with a zone uses, and when it moves. */
export class ZonePreference implements ServerChoice {
  readonly #with: ZonePreferenceComponents;
  /** The server of the current attempt. */
  #server: string | undefined;
  /** When the read has last failed on each server. */
  readonly #failedMs = new Map<string, number>();

  constructor(components: ZonePreferenceComponents) {
    this.#with = components;
  }

  get best(): readonly string[] {
    const { zone, directory, clock } = this.#with;
    for (const [server, atMs] of this.#failedMs)
      if (clock.monotonicMs() - atMs >= avoidMs) this.#failedMs.delete(server);
    return zone.bestOf(directory.servers.map(({ address }) => address).filter((each) => !this.#failedMs.has(each)));
  }

  /** Whether the current attempt should end, because there is a better server. */
  get mustMove(): boolean {
    if (this.#server === undefined) return false;
    const { best } = this;
    return best.length > 0 && !best.includes(this.#server);
  }

  onChosen(server: string): void {
    this.#server = server;
  }

  onEnded({ hasFailed }: { readonly hasFailed: boolean }): void {
    if (hasFailed && this.#server !== undefined) this.#failedMs.set(this.#server, this.#with.clock.monotonicMs());
    this.#server = undefined;
  }
}
