import type { Sometimes } from '@commitlog/simulation';
import { type Cluster, Violation, type World } from '@commitlog/simulation/cluster';
import type { Member } from './member.js';
import type { Plan } from './plan.js';

/** The loss of data on disks, and the checks that damage has no other cause and is repaired. */
export class Decay {
  readonly #members: readonly Member[];
  readonly #world: World<Plan>;
  readonly #sometimes: Sometimes;
  /** The only member whose disk loses bits, so that the others can repair it. */
  readonly #decaying: Member | undefined;
  /** Number of damaged batches that the search for damage has found on running members. */
  #foundByScrubs = 0;

  constructor(
    members: readonly Member[],
    { world, sometimes }: { readonly world: World<Plan>; readonly sometimes: Sometimes },
  ) {
    this.#members = members;
    this.#world = world;
    this.#sometimes = sometimes;
    const member = world.random.pick(members);
    this.#decaying = world.plan.decay === 'bits' ? member : undefined;
  }

  /** The settings of a cluster with this decay. */
  get ofCluster(): { readonly isWiping: boolean; readonly isDecaying: (member: Member) => boolean } {
    return { isWiping: this.#world.plan.decay === 'wipes', isDecaying: (member) => member === this.#decaying };
  }

  /** Flips a bit, if a disk decays in this run and it is time for that. */
  strike(isDue: (member: Member) => boolean): void {
    if (this.#decaying !== undefined && isDue(this.#decaying)) this.#decaying.flipBit();
  }

  /** Call this after each round. A repair would hide that a member has damaged its own log. */
  watch(): void {
    this.#watchScrubs();
    for (const member of this.#members) {
      const index = member.log?.member.status.firstUnreadable ?? null;
      if (index === null || member === this.#decaying) continue;
      this.#world.violated('only decay damages a log', `${member.node} cannot read entry ${index}`);
    }
  }

  /**
   * There are no more readers, so only the search for damage can find damaged batches, and must
   * repair them.
   */
  async awaitScrub(cluster: Pick<Cluster<Member>, 'restartFailed'>): Promise<void> {
    const world = this.#world;
    if (world.plan.scrubBytesPerSecond === 0) return;
    const unreadable = async () => (await Promise.all(this.#members.map((member) => member.unreadable()))).flat();
    for (let waitedMs = 0; waitedMs < 30_000; waitedMs += 500) {
      if ((await unreadable()).length === 0) return;
      await world.pass(500);
      await cluster.restartFailed();
      this.#watchScrubs();
    }
    throw new Violation('unread damage is mended', (await unreadable()).join('; '));
  }

  #watchScrubs(): void {
    const found = this.#members.reduce((sum, { log }) => sum + (log?.scrubbed.damagedBatches ?? 0), 0);
    if (found > this.#foundByScrubs) this.#sometimes.reached('a scrub met damage');
    this.#foundByScrubs = found;
  }
}
