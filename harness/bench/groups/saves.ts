import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ChannelCredentials } from '@commitlog/api/client';
import { nodeClock, nodeRandom } from '@commitlog/runtime/node';
import { ClientScope } from '../../../apps/client/src/connection/scopes.js';
import { ConnectedWorld } from '../../../apps/client/src/group/connected-world.js';
import { type LogWork, Member } from '../../../apps/client/src/group/membership/member.js';
import { GroupSyncs } from '../../../apps/client/src/group/membership/syncs.js';

export interface SavesInit {
  readonly servers: readonly string[];
  /** Each group has as many members as logs, so each member gets one. */
  readonly logs: readonly string[];
  readonly processes: number;
  readonly members: number;
}

/** A log of a member, whose cursor moves by one record between two calls. */
interface Work extends LogWork {
  cursor: number;
}

/**
 * Members that read nothing and only save cursors. Everything else is that of the SDK. Each process
 * of an application is a client with connections of its own.
 */
export class Saves {
  readonly #scopes: readonly ClientScope[];
  /** The logs of each member. */
  readonly #works: Set<Work>[] = [];
  #syncs: readonly GroupSyncs[] = [];
  #saved = 0;
  #isFast = false;

  private constructor(scopes: readonly ClientScope[]) {
    this.#scopes = scopes;
  }

  /** Connects the processes. They have no members yet. */
  static async connect({ servers, processes }: SavesInit, credentials: ChannelCredentials): Promise<Saves> {
    const init = { servers, deadlineMs: 60_000, pendingBytesMax: 2 ** 21 };
    const scopes: ClientScope[] = [];
    for (let at = 0; at < processes; at += 1) {
      const defer = (work: () => void): void => process.nextTick(work);
      const machine = { clock: nodeClock, backgroundClock: nodeClock, random: nodeRandom, host: `process-${at}` };
      const scope = new ClientScope(init, { ...machine, credentials, defer });
      scopes.push(scope);
      await scope.of('default').connect();
    }
    return new Saves(scopes);
  }

  /** Resolves when each member has a log. */
  async join({ logs, members }: SavesInit): Promise<void> {
    const worlds = this.#scopes.map((scope) => new ConnectedWorld(scope));
    const processes = worlds.map((world) => ({ world, syncs: new GroupSyncs(world) }));
    this.#syncs = processes.map(({ syncs }) => syncs);
    for (let at = 0; at < members; at += 1) {
      const group = `saves-${Math.floor(at / logs.length)}`;
      this.#add({ group, logs }, processes[at % processes.length]!);
    }
    while (!this.#works.every(({ size }) => size === 1)) await sleep(10);
  }

  /** Saves as fast as possible. Returns cursors per second. */
  async fastest(ms: number): Promise<number> {
    this.#isFast = true;
    const [saved, beganMs] = [this.#saved, performance.now()];
    await sleep(ms);
    this.#isFast = false;
    return Math.round(((this.#saved - saved) * 1000) / (performance.now() - beganMs));
  }

  /** Stops without leaving the groups. */
  async close(): Promise<void> {
    for (const syncs of this.#syncs) syncs.close();
    await Promise.all(this.#scopes.map((scope) => scope.close()));
  }

  #add(
    { group, logs }: { readonly group: string; readonly logs: readonly string[] },
    { world, syncs }: { readonly world: ConnectedWorld; readonly syncs: GroupSyncs },
  ): void {
    const works = new Set<Work>();
    this.#works.push(works);
    new Member(
      { id: randomBytes(16).toString('hex'), group, logs, from: undefined, matchesDeadLetters: false },
      {
        ...{ world, syncs },
        begin: ({ cursor }) => {
          const work: Work = {
            ...{ cursor: Number(cursor), skipped: 0 },
            ...{ lapsed() {}, renewed() {}, lost() {} },
            end: async () => void works.delete(work),
          };
          works.add(work);
          return work;
        },
        onSynced: () => {
          this.#saved += works.size;
          for (const work of works) work.cursor += 1;
          if (this.#isFast) syncs.soon();
        },
        onError: (error, isFinal) => {
          if (isFinal) throw error;
        },
      },
    );
  }
}
