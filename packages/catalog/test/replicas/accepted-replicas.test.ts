import type { DataDirectory, SystemStore } from '@commitlog/cluster';
import { AcceptedMark } from '@commitlog/cluster';
import { expect, it } from 'vitest';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { inspecting } from '../recovery/inspected-nodes.js';
import { LogNodes } from './log-nodes.js';

/** Nodes with a log that has one record on all of them. `rewound` gets each call's end of it. */
async function started(names: string, smallBytesMax = 0) {
  const nodes = await LogNodes.open('acceptance', names, smallBytesMax);
  const log = await nodes.create('orders');
  const isEverywhere = () => nodes.open(log).filter(({ endOffset }) => endOffset === 1).length === names.length;
  await nodes.system.until('all nodes have the record', isEverywhere);
  const rewound: (number | undefined)[] = [];
  nodes.rewindCursors = async (ends) => void rewound.push(ends.get(log.id));
  return { nodes, log, rewound };
}

/** Starts a node with the mark on its disk. @param alive the nodes that gossip sees */
async function startWithMark(
  nodes: LogNodes,
  name: string,
  { isNew = true, alive = '', store = nodes.system.store } = {},
): Promise<AcceptedMark> {
  const directory = { path: '/data', identity: { storageId: name } } as DataDirectory;
  const mark = await AcceptedMark.open(directory, nodes.disks.get(name)!);
  if (isNew) await mark.set();
  const { inspectorOf } = inspecting(nodes);
  nodes.accepted.set(name, {
    mark,
    liveness: { mayAnswer: (node) => alive.includes(node) },
    askMember: (node, logId) =>
      inspectorOf(node)
        .getMember({ logId })
        .catch(() => undefined),
  });
  await nodes.start(name, store);
  return mark;
}

async function accept(nodes: LogNodes, name: string, alive = ''): Promise<void> {
  const mark = await startWithMark(nodes, name, { alive });
  await nodes.system.until('the mark is gone', () => !mark.isSet);
}

/** `a` is down with one record, while `b` and `c` have two. */
async function withShorterReplica(): Promise<{ nodes: LogNodes; log: CatalogLog; rewound: (number | undefined)[] }> {
  const { nodes, log, rewound } = await started('abc');
  await nodes.cutPower('a');
  await nodes.append(log, 'second');
  return { nodes, log, rewound };
}

it('rewinds nothing in a group that has a leader without the accepted replica', async () => {
  const { nodes, rewound } = await withShorterReplica();
  await accept(nodes, 'a', 'bc');
  expect(rewound).toEqual([]);
  await nodes.stop();
});

it.each([
  ['the end of the longer log, which must win the election', 'b', 2],
  ['its own end, if a node that may have accepted less does not answer', 'bc', 1],
])('rewinds a group without a leader to %s', async (_, alive, end) => {
  const { nodes, rewound } = await withShorterReplica();
  await nodes.cutPower('c');
  await accept(nodes, 'a', alive);
  expect(rewound).toEqual([end]);
  await nodes.stop();
});

it('rewinds a deleted small log, which may be undeleted', async () => {
  const { nodes, rewound } = await started('a', 100_000);
  await nodes.system.result(nodes.system.catalog.delete('orders'));
  await nodes.cutPower('a');
  await accept(nodes, 'a');
  expect(rewound).toEqual([1]);
  await nodes.stop();
});

it('rewinds a small log that the catalog of a full node lacks', async () => {
  const { nodes } = await started('a', 100_000);
  const [old, current] = [await nodes.withOldCopy(), nodes.system.store];
  const late = await nodes.create('late');
  const rewound: (number | undefined)[] = [];
  nodes.rewindCursors = async (ends) => void rewound.push(ends.get(late.id));
  await nodes.cutPower('a');
  const store: SystemStore = {
    ...old,
    get: (key, options) => (options?.mayAskLeader ? current : old).get(key, options),
    range: (options) =>
      options?.consistency === 'serializable' ? old.range(options) : Promise.reject(new Error('the disk is full')),
  };
  const mark = await startWithMark(nodes, 'a', { store });
  await nodes.system.until('the mark is gone', () => !mark.isSet);
  expect(rewound).toEqual([1]);
  await nodes.stop();
});

it('opens its replicas if the cursors cannot be written, and keeps the ends for a restart', async () => {
  const { nodes, log, rewound } = await started('a');
  const { rewindCursors } = nodes;
  nodes.rewindCursors = () => Promise.reject(new Error('the disks are full'));
  await nodes.cutPower('a');
  const startedMs = nodes.system.clock.monotonicMs();
  await startWithMark(nodes, 'a');
  await nodes.append(log, 'second');
  expect(nodes.system.clock.monotonicMs() - startedMs).toBeGreaterThanOrEqual(10_000);
  await nodes.cutPower('a');
  nodes.rewindCursors = rewindCursors;
  const mark = await startWithMark(nodes, 'a', { isNew: false });
  await nodes.system.until('the mark is gone', () => !mark.isSet);
  expect(rewound).toEqual([1]);
  await nodes.stop();
});
