import { randomBelow } from '@commitlog/runtime';
import { SeededRandom } from '@commitlog/simulation';
import { spareVoters } from '../../src/placement/logs-health.js';
import { nextChange } from '../../src/placement/placement.js';
import type { CatalogEntry, CatalogLog } from '../../src/records/catalog-types.js';
import { LogNodes } from './log-nodes.js';

interface KnownLog {
  readonly log: CatalogLog;
  /** The values of all acknowledged records, in order. */
  readonly values: string[];
}

const logCount = 6;
const eventCount = 10;
/** Maximum number of replicas that a node may receive at a time. */
const copiesMax = 2;

/**
 * Nodes join, restart, are drained, replaced and moved to other zones, and lose their disks, one
 * after the other, in an order that the seed decides. Meanwhile records are appended.
 *
 * @throws Error if a record is lost, a node gets too many replicas at a time, or a log does not end
 * with all of its replicas where they should be
 */
export async function runRestlessNodes(seed: string): Promise<void> {
  const nodes = await LogNodes.open(seed, 'abcde');
  const { system } = nodes;
  const random = new SeededRandom(`events of ${seed}`);
  const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)]!;
  const logs: KnownLog[] = [];
  const newNodes = ['f', 'g'];

  const entriesOf = async (): Promise<readonly CatalogEntry[]> => {
    const entries: CatalogEntry[] = [];
    for (const { log } of logs) entries.push(await nodes.entryOf(log));
    for (const name of system.nodes.keys()) {
      const copies = entries.filter((entry) =>
        entry.replicas.some(({ node, state, isJoining }) => node === name && state === 'wanted' && isJoining),
      );
      if (copies.length > copiesMax) throw new Error(`${name} gets ${copies.length} replicas at a time`);
    }
    return entries;
  };
  /** Waits until no log needs a change, and all of its replicas vote. */
  const untilAtRest = async (): Promise<void> => {
    let waiting: readonly CatalogEntry[] = [];
    for (let waitedMs = 0; waitedMs < 120_000; waitedMs += 500) {
      waiting = (await entriesOf()).filter((entry) => {
        const isWhole = entry.replicas.length === 3 && entry.replicas.every(({ state }) => state === 'wanted');
        const isSafe = spareVoters(entry, system.nodes) === 1;
        return !isWhole || !isSafe || nextChange(entry, system.nodes, system.zones) !== undefined;
      });
      if (waiting.length === 0) return;
      await system.pass(500);
    }
    throw new Error(`not at rest: ${JSON.stringify([...system.nodes])} ${JSON.stringify(waiting[0])}`);
  };
  const append = async (): Promise<void> => {
    const known = pick(logs);
    const value = `${known.values.length}`;
    const isAppended = async (): Promise<boolean> => {
      try {
        await nodes.append(known.log, value);
        return true;
      } catch {
        // The leader has changed, and the record may be in the log.
        return (await nodes.valuesOf(known.log)).includes(value);
      }
    };
    while (!(await isAppended()));
    known.values.push(value);
  };
  const events: Readonly<Record<string, (node: string) => Promise<void>>> = {
    async join() {
      const name = newNodes.shift();
      if (name !== undefined) await nodes.start(name);
    },
    async restart(node) {
      await nodes.cutPower(node);
      await append();
      await nodes.start(node);
    },
    async drain(node) {
      nodes.setState(node, 'draining');
      await untilAtRest();
      for (const { replicas } of await entriesOf()) {
        if (replicas.some((replica) => replica.node === node)) throw new Error(`${node} is drained, and has a log`);
      }
      nodes.setState(node, 'up');
    },
    async replace(node) {
      await nodes.cutPower(node);
      nodes.setState(node, 'gone');
      await append();
      await system.pass(randomBelow(random, 10_000));
      await nodes.start(node);
    },
    async loseDisk(node) {
      await nodes.cutPower(node);
      nodes.replaceDisk(node);
      await nodes.start(node);
    },
    async changeZones() {
      system.zones = new Map([...system.nodes.keys()].map((name) => [name, pick(['1', '2', '3'])]));
    },
  };

  for (let at = 0; at < logCount; at += 1) logs.push({ log: await nodes.create(`log-${at}`), values: ['first'] });
  for (let at = 0; at < eventCount; at += 1) {
    // One failure at a time: a log with three replicas survives no second one.
    await untilAtRest();
    await events[pick(Object.keys(events))]!(pick([...nodes.running.keys()]));
    await append();
  }
  await untilAtRest();
  for (const { log, values } of logs) {
    const found = await nodes.valuesOf(log);
    if (`${found}` !== `${values}`) throw new Error(`${log.name} has ${found}, expected ${values}`);
  }
  await nodes.stop();
}
