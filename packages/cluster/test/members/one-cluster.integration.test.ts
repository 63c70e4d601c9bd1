import { anonymous } from '@commitlog/api';
import { peerProtocol } from '@commitlog/api/peer';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { DataDirectory, type Identity, newId } from '../../src/identity/data-directory.js';
import { introduce } from '../../src/members/newcomer.js';
import { type SettleInit, settleIdentity } from '../../src/members/settle-identity.js';
import type { Introduction } from '../../src/peers/identify.js';

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const addresses = ['n1:1', 'n2:1', 'n3:1', 'n4:1'];
const runs = 300;

interface Outcome {
  /** The cluster that existed before, if any. */
  readonly before: string | undefined;
  readonly identities: readonly Identity[];
}

/**
 * Starts four nodes with the same list, at random times. Some of them have `bootstrap`, and some
 * may belong to a cluster already. Questions and answers take up to five seconds, and are lost at
 * random in the first minute. Nodes without a cluster lose their disk and restart in between.
 */
async function run(seed: string): Promise<Outcome> {
  const [random, clock] = [new SeededRandom(seed), new SimulatedClock()];
  const after = (ms: number): Promise<void> => new Promise((resolve) => void clock.after(ms, resolve));
  const before = random.chance(0.5) ? undefined : newId(random);
  const member = before === undefined ? -1 : random.below(addresses.length);
  const founder = random.below(addresses.length);
  const running = new Map<string, { readonly init: SettleInit; readonly directory: DataDirectory }>();

  const start = async (at: number): Promise<Identity> => {
    const advertised = addresses[at]!;
    const nodeId = advertised.slice(0, 2);
    const bootstrap = at === founder || random.chance(0.5);
    const init = { nodeId, storageId: newId(random), clusterName: 'shop', bootstrap, join: addresses, advertised };
    for (;;) {
      await after(random.below(20_000));
      const directory = await DataDirectory.open('/data', new SimulatedDisk());
      if (at === member) {
        const { storageId, clusterName } = init;
        await directory.save({
          clusterId: before!,
          protocol: peerProtocol.min,
          state: 'whole',
          clusterName,
          nodeId,
          storageId,
        });
      }
      running.set(advertised, { init, directory });
      if (directory.identity !== undefined) return directory.identity;
      const abort = new AbortController();
      const isRestarted = random.chance(0.3);
      if (isRestarted) void after(random.below(20_000)).then(() => abort.abort(new Error('the disk was lost')));
      const identify: Parameters<typeof settleIdentity>[2]['identify'] = async (target, handshake) => {
        await after(random.below(5000));
        const asked = running.get(target);
        const isLost = clock.monotonicMs() < 60_000 && random.chance(0.5);
        if (asked === undefined || isLost) throw new Error('no answer');
        const answer = introduce({ handshake }, { principal: anonymous }, asked.init, asked.directory);
        await after(random.below(5000));
        return answer as Introduction;
      };
      try {
        return await settleIdentity(directory, init, {
          identify,
          waitForFormerPeers: async () => {},
          random,
          clock,
          logger: silent,
          signal: abort.signal,
        });
      } catch (error) {
        if (!abort.signal.aborted) throw error;
        running.delete(advertised);
      }
    }
  };

  let identities: readonly Identity[] | undefined;
  void Promise.all(addresses.map((_, at) => start(at))).then((all) => {
    identities = all;
  });
  for (let steps = 0; identities === undefined && steps < 3000; steps += 1) {
    clock.advance(100);
    await new Promise((resolve) => setImmediate(resolve));
  }
  if (identities === undefined) throw new Error(`${seed}: not every node has a cluster after five minutes`);
  return { before, identities };
}

it(`nodes with the same list end up in one cluster, in ${runs} random runs`, async () => {
  for (let at = 0; at < runs; at += 1) {
    const { before, identities } = await run(`one cluster ${at}`);
    const clusters = new Set(identities.map(({ clusterId }) => clusterId));
    expect([at, ...clusters]).toEqual([at, before ?? identities[0]!.clusterId]);
  }
});
