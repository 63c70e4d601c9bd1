import { deepStrictEqual } from 'node:assert';
import { peerProtocol } from '@commitlog/api/peer';
import { type Judgement, judge } from '../faults/judge.js';
import { RecordedLoad } from '../faults/recorded-load.js';
import { NumericConcurrency } from './numeric-concurrency.js';
import { connectRelease, currentRelease, runRelease } from './release.js';
import { finalize, replace, requireNoWayBack } from './replacement.js';
import { upgradeAndRollBack } from './rollback.js';
import { SdkClient } from './sdk-client.js';
import type { StoredData, Writer } from './stored-data.js';
import type { WrittenData } from './written-data.js';

export interface RollingSettings {
  readonly writer: Writer;
  readonly written: WrittenData;
  readonly data: readonly StoredData[];
  /** Leaves out the changes to the data just before and after the rollback. */
  readonly isShort: boolean;
}

export interface RollingResult extends Judgement {
  /** The longest time without an acknowledgement while nodes were replaced. */
  readonly longestPauseMs: number;
}

/**
 * Upgrades all nodes and takes them back. Then upgrades one node at a time under load, and
 * finalizes.
 *
 * @throws Error when something is not as it should be, apart from what the judgement tells
 */
export async function upgradeRolling(
  { writer, written, data, isShort }: RollingSettings,
  say: (step: string) => void,
): Promise<RollingResult> {
  const { cluster, release, protocol, client: old } = writer;
  await using current = await connectRelease(currentRelease, cluster);
  const clients = { successor: current, all: [old, current] };
  // The leader last: until then, an old leader serves new followers.
  const leader = await cluster.leader(3);
  const [first, ...others] = [...cluster.nodes.filter((node) => node !== leader), leader];
  await upgradeAndRollBack({ writer, written, data: isShort ? [] : data, current }, say);
  await runRelease(cluster, release, `cluster transfer ${leader.name}`);

  const load = await RecordedLoad.onDefault(cluster, { writers: 4, recordsPerBatch: 10 });
  const applications = [
    await SdkClient.start('the old SDK', release, cluster, load.history),
    await SdkClient.start('the new SDK', currentRelease, cluster, load.history),
  ];
  const beganMs = performance.now();
  say(`${first!.name} runs this release`);
  await replace(cluster, first!, currentRelease, written);
  for (const each of data) await each.work(clients);
  for (const node of others) {
    say(`${node.name} runs this release`);
    await replace(cluster, node, currentRelease, written);
    await load.acknowledge(100);
  }
  const longestPauseMs = Math.round(load.longestPauseMs(beganMs));

  say('the upgrade becomes final');
  await finalize(cluster);
  if (NumericConcurrency.concerns(protocol)) {
    await (await NumericConcurrency.write(writer, 'numeric-final')).finish();
  }
  // With the same number, the old release reads everything that this one stores.
  if (protocol < peerProtocol.max) await requireNoWayBack(cluster, others[0]!, release, written);
  await load.acknowledge(100);
  for (const application of applications) await application.stop();
  await load.stop();
  await load.collect();
  deepStrictEqual(
    applications.flatMap(({ errors }) => errors),
    [],
  );
  return { ...judge(load.history), longestPauseMs };
}
