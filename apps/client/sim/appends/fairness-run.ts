import { slow } from '@commitlog/agent/sim/healthy-run.js';
import type { SimulatedNode } from '@commitlog/agent/sim/node.js';
import { AppendRun, type Bound, modestLoad, numbered } from './append-run.js';
import { mebibyte } from './client.js';
import type { History } from './history.js';
import { SdkClient } from './sdk-client.js';
import { UnpacedClient } from './unpaced-client.js';

/** The wait grows with the number of connections, because each gets a share of its own. */
const greeds = [
  { greed: 'the SDK with many logs', isSdk: true, logs: 24, connections: 1, waitMsMax: 4500 },
  { greed: 'an unpaced client with one log', isSdk: false, logs: 1, connections: 1, waitMsMax: 4500 },
  { greed: 'an unpaced client with many logs', isSdk: false, logs: 16, connections: 1, waitMsMax: 4500 },
  { greed: 'many unpaced connections', isSdk: false, logs: 1, connections: 4, waitMsMax: 7000 },
];

/** In the order of arrival, a modest client would wait 12 s behind this backlog. */
const backlogBytes = 24 * mebibyte;
const bytesPerSecond = 2 * mebibyte;

/** A greedy client offers far more than the leader can replicate. A modest one appends, too. */
export class FairnessRun extends AppendRun {
  protected async exercise(): Promise<void> {
    const { world, fleet, components } = this;
    const { greed, isSdk, logs, connections, waitMsMax } = world.random.pick(greeds);
    const busy = numbered('busy', logs);
    await this.createLogs(['quiet', ...busy]);
    const leader = world.random.pick(fleet.nodes);
    await this.transferLeaderships(leader);
    if (isSdk) await this.#shareSlowLeader(leader, busy);
    fleet.raftLinks.bytesPerSecond = bytesPerSecond;
    const modest = new SdkClient({ name: 'modest' }, components);
    const ofModest = ['quiet', 'busy-0'].map((log) => this.startLoad(modest, log, modestLoad));
    await world.pass(500);

    const greedy = numbered('greedy', connections).map((name) =>
      isSdk ? new SdkClient({ name }, components) : new UnpacedClient({ name, node: leader.node }, components),
    );
    const load = { valueBytes: [64 * 1024], pauseMsMax: 1, totalBytes: backlogBytes / logs / connections };
    const ofGreedy = greedy.flatMap((client) => busy.map((log) => this.startLoad(client, log, load)));
    await this.watch(8000, [waitOf(`a modest client waits behind ${greed}`, ofModest, waitMsMax)]);
    this.requireNoErrors(ofGreedy);
    await this.close(greedy);
    await this.finish();
    this.requireNoErrors(ofModest);
  }

  /** Only some logs of a client may send to a slow server at a time. Each must get its turn. */
  async #shareSlowLeader(leader: SimulatedNode, logs: readonly string[]): Promise<void> {
    const client = new SdkClient({ name: 'steady' }, this.components);
    const histories = logs.map((log) => this.startLoad(client, log, { ...modestLoad, pauseMsMax: 100 }));
    await this.world.pass(200);
    leader.slowDown(slow);
    await this.watch(4000, [waitOf('a log of the SDK waits for a slow leader', histories, 2000)]);
    leader.slowDown(undefined);
    this.requireNoErrors(histories);
    await this.close([client]);
  }
}

function waitOf(what: string, histories: readonly History[], max: number): Bound {
  const measure = (): number => Math.max(...histories.map(({ waitedMs }) => waitedMs));
  return { invariant: 'turns are fair', what: `ms that ${what}`, max, measure };
}
