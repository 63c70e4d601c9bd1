/** Faults that chance would rarely cause. Each comes after the others have ended. */
import type { Cluster } from '@commitlog/simulation/cluster';
import { ask } from '../../src/conformance/index.js';
import { encodeRequest, ReplicatedLogError } from '../../src/index.js';
import type { TransactionMember } from './member.js';
import type { Coordinated } from './model.js';
import { CheckedRead } from './reader.js';
import { TransactionalWriter, type WriterComponents } from './writers.js';

export interface StageComponents extends WriterComponents {
  readonly cluster: Cluster<TransactionMember>;
  /** Lets time pass until a call has returned. */
  readonly complete: <T>(invariant: string, call: () => Promise<T>) => Promise<T>;
}

interface Opened {
  readonly writer: TransactionalWriter;
  readonly transaction: Coordinated;
}

const snapshotPath = '/member/SNAPSHOT';

function open(name: string, stage: StageComponents): Promise<Opened> {
  return stage.complete('appends succeed', async () => {
    const writer = new TransactionalWriter(name, stage);
    const transaction = await writer.begin();
    for (let left = 2; left > 0; left -= 1) await writer.write(transaction);
    return { writer, transaction };
  });
}

/** A member that has lost its snapshot must not start, or must still hide the aborted records. */
export async function loseSnapshot(stage: StageComponents): Promise<void> {
  const { world, cluster, sometimes, complete, leading } = stage;
  const { writer, transaction } = await open('lost', stage);
  await complete('a transaction ends', async () => {
    await writer.end(transaction, 'abort');
    const trim = () => ask(leading(), (log) => log.trim(transaction.firstOffset!));
    while (typeof (await trim()) !== 'number') await world.wait(100);
  });
  await cluster.until(() => false, 1000);
  const member = world.random.pick(cluster.members);
  if (!member.disk.paths().includes(snapshotPath)) return;
  await member.kill();
  const snapshot = member.disk.bytesOf(snapshotPath);
  await member.disk.files.remove(snapshotPath);
  if ((await member.start()) === 'started') return;
  sometimes.reached('transactions: a member did not start without its snapshot');
  member.disk.place(snapshotPath, snapshot);
  if ((await member.start()) !== 'started') world.violated('a member starts', `${member.node} has its snapshot again`);
}

/** A transaction must end although all disks are full. */
export async function fillDisks(stage: StageComponents): Promise<void> {
  const { world, cluster, complete, leading } = stage;
  const { writer, transaction } = await open('full', stage);
  await cluster.converge();
  const fill = (): void => {
    for (const { disk } of cluster.members) disk.capacityBytes = disk.usedBytes;
  };
  await complete('a transaction ends on full disks', async () => {
    // A `begin` that fits takes some of the space that is left in the last segment.
    for (let number = 1; ; number += 1) {
      fill();
      const marker = { ...transaction, id: 'filler', producerId: transaction.producerId + 1, number };
      stage.model.begin(marker).isForgotten = true;
      const answer = await ask(leading(), (log, signal) => log.mark({ ...marker, kind: 'begin' }, { signal }));
      if (answer instanceof ReplicatedLogError && answer.code === 'no-space') break;
      if (answer !== undefined) await world.wait(100);
    }
    await writer.end(transaction, world.random.pick(['commit', 'abort'] as const));
  });
  for (const { disk } of cluster.members) disk.capacityBytes = Number.POSITIVE_INFINITY;
}

/** A transaction must end in a closed log. Only then may its readers hear of the closing. */
export async function closeLog(stage: StageComponents): Promise<void> {
  const { world, model, cluster, complete, leading } = stage;
  const { writer, transaction } = await open('closed', stage);
  await complete('appends succeed', async () => {
    while (leading().log?.isClosed !== true) {
      await ask(leading(), (log, signal) => log.appendRequest(encodeRequest({ close: true }), { signal }));
      await world.wait(100);
    }
  });
  await cluster.converge();
  const ending = new AbortController();
  const options = { from: 'end', follow: true, tellsClosing: true, signal: ending.signal } as const;
  const reads = new Set<CheckedRead>();
  for (const { node, served } of cluster.members) {
    const read = new CheckedRead(node, options, stage);
    reads.add(read);
    // It ends with the signal, unless retention overtakes it or its member fails.
    read.run(served!).catch(() => reads.delete(read));
  }
  await world.pass(200);
  if ([...reads].some(({ isClosed }) => isClosed))
    world.violated('closed for good', 'a reader was told before the end');
  await complete('a transaction ends in a closed log', () => writer.end(transaction, 'commit'));
  await complete('waiting readers go on', async () => {
    const isDone = ({ isClosed, offset }: CheckedRead): boolean => isClosed && offset === model.acknowledgedEnd;
    while (![...reads].every(isDone)) await world.wait(100);
  });
  ending.abort();
}
