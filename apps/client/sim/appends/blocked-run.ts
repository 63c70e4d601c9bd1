import type { Plan } from '@commitlog/agent/sim/plan.js';
import type { Sometimes } from '@commitlog/simulation';
import type { World } from '@commitlog/simulation/cluster';
import { AppendRun, type Bound, type Load, modestLoad, numbered } from './append-run.js';
import { mebibyte } from './client.js';
import type { History } from './history.js';
import { pendingBytesMax, SdkClient } from './sdk-client.js';
import { UnpacedClient } from './unpaced-client.js';

/** The size of all buffers in use: those of clients, connections, nodes and simulated disks. */
export type BufferBytes = () => number;

/** What a node keeps for one client. */
const clientMebibytesMax = 128;
const flood: Load = { valueBytes: [mebibyte / 2], pauseMsMax: 2 };
const trickle: Load = { valueBytes: [100], pauseMsMax: 20, totalBytes: 4000 };

/** Clients flood logs that have no quorum, and also use a healthy log with the same leader. */
export class BlockedRun extends AppendRun {
  readonly #bufferBytes: BufferBytes;

  constructor(world: World<Plan>, sometimes: Sometimes, bufferBytes: BufferBytes) {
    super(world, sometimes);
    this.#bufferBytes = bufferBytes;
  }

  protected async exercise(): Promise<void> {
    const { world, fleet, components } = this;
    const blocked = numbered('blocked', world.random.pick([1, 12]));
    await this.createLogs(['healthy', ...blocked]);
    const leader = world.random.pick(fleet.nodes);
    await this.transferLeaderships(leader);
    const sdk = new SdkClient({ name: 'sdk' }, components);
    const unpaced = new UnpacedClient({ name: 'unpaced', node: world.random.pick(fleet.nodes).node }, components);
    const flooder = new UnpacedClient({ name: 'flooder', node: leader.node }, components);
    const trickler = new UnpacedClient({ name: 'trickler', node: leader.node }, components);
    const healthy = [sdk, unpaced].map((client) => this.startLoad(client, 'healthy', modestLoad));
    // Producers can only be opened while their logs have a quorum.
    for (const log of blocked) await sdk.append(log, { value: Buffer.from('first'), settle: () => {} });
    await world.pass(500);

    const groups = world.random.pick([fleet.raftLinks.stalled, fleet.raftLinks.silenced]);
    for (const [{ name }, { member }] of leader.service!.logs.replicas.groups())
      if (blocked.includes(name)) groups.add(member.id);
    const delays = [
      delayOf('the SDK', healthy[0]!, blocked.length === 1 ? 100 : 300),
      delayOf('an unpaced client', healthy[1]!, 100),
    ];
    // Unlike those of a flood, the rounds of small batches are awaited.
    this.startLoad(trickler, 'blocked-0', trickle);
    await this.watch(600, delays);
    this.startLoad(unpaced, 'blocked-0', { ...flood, totalBytes: 8 * mebibyte });
    await this.watch(300, delays);

    // A record is in memory as the program's value, in a batch, and in the node.
    const ofSdk = this.#memoryOf(
      `the SDK's flood of ${blocked.length} logs`,
      8 + (3 * blocked.length * pendingBytesMax) / mebibyte,
    );
    for (const log of blocked) this.startLoad(sdk, log, { ...flood, totalBytes: 6 * pendingBytesMax });
    // Until the SDK repeats a batch, all that it has written is in flight.
    await this.watch(300, [...delays, this.#writtenTo(leader.node)]);
    await this.watch(3000, delays);
    this.require(ofSdk);

    if (blocked.length === 1) {
      const ofNode = this.#memoryOf('an unpaced flood', clientMebibytesMax + 16);
      this.startLoad(flooder, 'blocked-0', { ...flood, totalBytes: (clientMebibytesMax + 32) * mebibyte });
      await this.watch(800, delays);
      this.require(ofNode);
    }
    this.requireNoErrors(healthy);

    // Storing the floods would only cost time.
    await this.close([sdk, unpaced, flooder, trickler]);
    await world.pass(100);
    groups.clear();
    const later = new SdkClient({ name: 'later' }, components);
    const afterwards = blocked.map((log) => this.startLoad(later, log, modestLoad));
    await this.finish();
    this.requireNoErrors(afterwards);
  }

  #writtenTo(node: string): Bound {
    const measure = (): number =>
      Math.max(...this.fleet.channels.servedBy(node).map(({ writtenBytes }) => writtenBytes)) / mebibyte;
    return { invariant: 'memory is bounded', what: 'MiB in flight on a call of the SDK', max: 40, measure };
  }

  /** Bounds the growth from now on. The product's own counters would miss a forgotten reference. */
  #memoryOf(cause: string, mebibytesMax: number): Bound {
    const beforeBytes = this.#bufferBytes();
    const measure = (): number => (this.#bufferBytes() - beforeBytes) / mebibyte;
    return { invariant: 'memory is bounded', what: `MiB for ${cause}`, max: mebibytesMax, measure };
  }
}

function delayOf(client: string, history: History, max: number): Bound {
  const what = `ms that ${client} waits for a healthy log`;
  return { invariant: 'a blocked log delays no other', what, max, measure: () => history.waitedMs };
}
