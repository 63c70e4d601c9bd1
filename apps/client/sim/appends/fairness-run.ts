import { AppendRun, type Bound, modestLoad, numbered } from './append-run.js';
import { mebibyte } from './client.js';
import { SdkClient } from './sdk-client.js';
import { UnpacedClient } from './unpaced-client.js';

const greeds = [
  { greed: 'the SDK with many logs', isSdk: true, logs: 16, connections: 1 },
  { greed: 'an unpaced client with one log', isSdk: false, logs: 1, connections: 1 },
  { greed: 'an unpaced client with many logs', isSdk: false, logs: 16, connections: 1 },
  { greed: 'many unpaced connections', isSdk: false, logs: 1, connections: 16 },
];

/** In the order of arrival, a modest client would wait 24 s behind this backlog. */
const backlogBytes = 48 * mebibyte;
const bytesPerSecond = 2 * mebibyte;
const waitMsMax = 12_000;

/** A greedy client offers far more than the leader can replicate. A modest one appends, too. */
export class FairnessRun extends AppendRun {
  protected async exercise(): Promise<void> {
    const { world, fleet, components } = this;
    const { greed, isSdk, logs, connections } = world.random.pick(greeds);
    const busy = numbered('busy', logs);
    await this.createLogs(['quiet', ...busy]);
    const leader = world.random.pick(fleet.nodes);
    await this.transferLeaderships(leader);
    fleet.raftLinks.bytesPerSecond = bytesPerSecond;
    const modest = new SdkClient({ name: 'modest' }, components);
    const ofModest = ['quiet', 'busy-0'].map((log) => this.startLoad(modest, log, modestLoad));
    await world.pass(500);

    const greedy = numbered('greedy', connections).map((name) =>
      isSdk ? new SdkClient({ name }, components) : new UnpacedClient({ name, node: leader.node }, components),
    );
    const load = { valueBytes: [64 * 1024], pauseMsMax: 1, totalBytes: backlogBytes / logs / connections };
    const ofGreedy = greedy.flatMap((client) => busy.map((log) => this.startLoad(client, log, load)));
    const wait: Bound = {
      invariant: 'clients get fair turns',
      what: `ms that a modest client waits behind ${greed}`,
      max: waitMsMax,
      measure: () => Math.max(...ofModest.map(({ waitedMs }) => waitedMs)),
    };
    await this.watch(10_000, [wait]);
    this.requireNoErrors(ofGreedy);
    await this.close(greedy);
    await this.finish();
    this.requireNoErrors(ofModest);
  }
}
