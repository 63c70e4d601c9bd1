import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { AwaitedGroups } from '../../src/replicas/awaited-groups.js';
import { LogNodes } from './log-nodes.js';

async function started(nodes: LogNodes, node: string, isComplete: boolean) {
  const { system } = nodes;
  const replicas = await nodes.start(node);
  const awaited = new AwaitedGroups(node, {
    ...{ store: system.store, clock: system.clock, replicas },
    ...{ nodes: () => system.nodes, isComplete: async () => isComplete },
    directories: () => nodes.disks.get(node)!.files.list('/data/logs'),
  });
  const reasons = async () =>
    (await system.result(awaited.find(new AbortController().signal))).map(({ reason }) => reason);
  const caughtUp = async () => {
    for (let attempt = 0; attempt < 500; attempt += 1) {
      if ((await reasons()).length === 0) return;
      await system.pass(20);
    }
    throw new Error(`still waits: ${await reasons()}`);
  };
  return { replicas, awaited, reasons, caughtUp };
}

test('waits until a restarted node has the records of all its logs', async () => {
  const nodes = await LogNodes.open('confirm');
  const logs = [await nodes.create('one'), await nodes.create('two'), await nodes.create('three')];
  await nodes.cutPower('a');
  for (const log of logs) await nodes.append(log, 'second');

  const { replicas, caughtUp } = await started(nodes, 'a', true);
  await caughtUp();

  expect(logs.map((log) => replicas.openReplicaOf(log)?.endOffset)).toEqual([2, 2, 2]);
  await nodes.stop();
});

test('waits until lost replicas are replaced, also on other nodes', async () => {
  const nodes = await LogNodes.open('replaced', 'abcd');
  const logs = [];
  for (const name of 'uvwxyz') logs.push(await nodes.create(name));
  await nodes.cutPower('a');
  nodes.replaceDisk('a');

  await (await started(nodes, 'a', false)).caughtUp();

  for (const log of logs) {
    const { voters } = (await nodes.leader(log)).member.status.configuration.configuration;
    expect(nodes.open(log).filter(({ member }) => voters.includes(member.self))).toHaveLength(3);
  }
  await nodes.stop();
});

test('waits for a log whose lost replica the catalog has forgotten, unlike other nodes', async () => {
  const nodes = await LogNodes.open('turn');
  const log = await nodes.create('one');
  await nodes.settled(log, ['a wanted', 'b wanted', 'c wanted']);
  nodes.placer.stop();
  await nodes.cutPower('a');
  nodes.replaceDisk('a');
  const { reasons } = await started(nodes, 'a', false);
  await nodes.settled(log, ['b wanted', 'c wanted']);

  expect(await reasons()).toEqual(['copying']);
  expect(await (await started(nodes, 'd', true)).reasons()).toEqual([]);
  await nodes.cutPower('b');
  expect(await reasons()).toEqual(['stopped']);
  await nodes.stop();
});

// Node.js ends the process after an error that nothing handles.
test('handles all errors if a node stops while it confirms its logs', async () => {
  const nodes = await LogNodes.open('stop');
  for (const name of 'xyz') await nodes.create(name);
  await nodes.cutPower('a');
  const { replicas, awaited } = await started(nodes, 'a', true);
  const stop = new AbortController();
  vi.spyOn(replicas, 'replicaOf').mockImplementation(() => {
    stop.abort(new Error('this node stops'));
    return new Promise<never>(() => {});
  });
  const unhandled = vi.fn<() => void>();
  process.once('unhandledRejection', unhandled);
  await expect(nodes.system.result(awaited.find(stop.signal))).rejects.toThrow('this node stops');
  await nextTurn();
  process.off('unhandledRejection', unhandled);
  expect(unhandled).not.toHaveBeenCalled();
  await nodes.stop();
});

test('a removed node that is added again with its disk waits for its new replicas', async () => {
  const nodes = await LogNodes.open('added again');
  const log = await nodes.create('orders');
  await nodes.settled(log, ['a wanted', 'b wanted', 'c wanted']);
  await nodes.cutPower('a');
  nodes.setState('a', 'removed');
  await nodes.system.pass(5000);
  expect((await nodes.entryOf(log)).replicas.map(({ node }) => node)).not.toContain('a');

  await (await started(nodes, 'a', true)).caughtUp();

  expect((await nodes.leader(log)).member.status.configuration.configuration.voters).toHaveLength(3);
  await nodes.stop();
});
