import { encodeBatch } from '@commitlog/record';
import type { OpenedProducer } from '@commitlog/replicated-log';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { readEntry } from '../../src/records/catalog-records.js';
import type { CatalogLog } from '../../src/records/catalog-types.js';
import { LogRecovery, type LogRecoveryComponents } from '../../src/recovery/log-recovery.js';
import { LogNodes } from '../replicas/log-nodes.js';
import { inspecting } from './inspected-nodes.js';

let nodes: LogNodes;
afterEach(() => nodes.stop());

const result = <T>(promise: Promise<T>): Promise<T> => nodes.system.result(promise);
const recovery = (others: Partial<LogRecoveryComponents> = {}, name = 'orders') =>
  new LogRecovery(name, { ...inspecting(nodes), ...others });
const plan = () => result(recovery().plan());
const recover = async () => result(recovery().carryOut((await plan()).planId));
const everywhere = ['a wanted', 'b wanted', 'c wanted'];

async function created(smallBytesMax: number, names = 'abc'): Promise<CatalogLog> {
  nodes = await LogNodes.open('recovery', names, smallBytesMax);
  return await nodes.create('orders', { replicas: names.length as 3 | 5 });
}

async function cut(names: string): Promise<void> {
  await nodes.system.pass(200);
  for (const name of names) await nodes.cutPower(name);
}

/** Leaves only `c`, which has missed what `meanwhile` does. */
async function stopAfter(meanwhile: () => Promise<unknown>): Promise<void> {
  await cut('c');
  await meanwhile();
  await cut('ab');
  await nodes.start('c');
}

describe.each([
  ['a log with its own group', 0],
  ['a small log', 4096],
])('%s', (_, smallBytesMax) => {
  it('continues in a higher term, and keeps the files of the old replicas', async () => {
    const log = await created(smallBytesMax);
    let seenTerm = 0;
    await stopAfter(async () => {
      await nodes.append(log, 'lost');
      seenTerm = (await nodes.leader(log)).member.status.term;
    });
    const { fenced, ...planned } = await plan();
    expect(planned).toMatchObject({ survivor: 'c', logs: [{ log: 'orders', endOffset: 1n }] });
    expect(fenced).toMatchObject(['a', 'b'].map((node) => ({ node, isUnreachable: true })));
    for (const _repeated of [false, true]) await result(recovery().carryOut(planned.planId));
    await nodes.append(log, 'second');
    expect((await nodes.leader(log)).member.status.term).toBeGreaterThan(seenTerm + 900);
    for (const name of 'ab') await nodes.start(name);
    await nodes.settled(log, everywhere);
    await cut('c');
    expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);
    for (const { node, replicaId } of fenced) expect(await nodes.replicasOn(node)).toContain(replicaId);
  });

  it('begins only after the open transactions are aborted', async () => {
    const log = await created(smallBytesMax);
    await stopAfter(() => nodes.append(log, 'lost'));
    const abortTransactions = vi.fn<() => Promise<never>>(() => Promise.reject(new Error('no coordinator')));
    await expect(result(recovery({ abortTransactions }).carryOut('outdated'))).rejects.toThrow('nothing was done');
    const { planId } = await plan();
    await expect(result(recovery({ abortTransactions }).carryOut(planId))).rejects.toThrow('no coordinator');
    expect(abortTransactions.mock.calls).toEqual([[[log.id]]]);
    expect(await plan()).toMatchObject({ planId });
  });

  it('keeps the survivor out of the old group if all nodes start with an old catalog', async () => {
    const log = await created(smallBytesMax);
    await stopAfter(() => nodes.append(log, 'lost'));
    const copies = [await nodes.withOldCopy(), await nodes.withOldCopy(), await nodes.withOldCopy()];
    await recover();
    await nodes.append(log, 'second');
    await cut('c');
    for (const [at, name] of ['a', 'b', 'c'].entries()) await nodes.start(name, copies[at]);
    await nodes.system.pass(3000);
    // The survivor would have spread its term, and then have followed an old replica.
    const terms = nodes.open(log).map(({ member }) => member.status.term);
    expect(terms.map((term) => term < 1000)).toEqual([true, true]);
    await cut('abc');
    await nodes.start('c');
    expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);
  });

  it('recognises retries, and takes no new batch for one', async () => {
    const log = await created(smallBytesMax);
    const open = async (name: string) => result((await nodes.leader(log)).openProducer({ name }));
    const send = async (producer: OpenedProducer, baseSequence: number) =>
      result(
        (await nodes.leader(log)).append(encodeBatch([{ value: Buffer.from('x') }], { ...producer, baseSequence })),
      );
    // The SDK draws such a name if the program gives none.
    const unnamed = await open('5f'.repeat(16));
    let named = await open('till');
    await send(unnamed, 0);
    await send(named, 0);
    await stopAfter(async () => {
      await send(unnamed, 1);
      named = await open('till');
    });
    await recover();
    expect(await send(unnamed, 0)).toMatchObject({ baseOffset: 1, isDuplicate: true });
    await expect(send(unnamed, 2)).rejects.toMatchObject({ code: 'sequence-gap' });
    const successor = await open('till');
    expect(successor.lastOffset).toBe(2);
    await send(successor, 0);
    await expect(send(named, 0)).rejects.toMatchObject({ code: 'unknown-producer' });
  });

  it('can be recovered again, also after a trim', async () => {
    const log = await created(smallBytesMax);
    await nodes.append(log, 'second');
    await result((await nodes.leader(log)).trim(1));
    for (const lost of ['ab', 'ab', 'bc']) {
      await cut(lost);
      for (const name of lost) {
        nodes.replaceDisk(name);
        await nodes.start(name);
      }
      await nodes.system.pass(2000);
      await recover();
      await nodes.append(log, lost);
      await nodes.settled(log, everywhere);
      for (const name of lost) expect(await nodes.replicasOn(name)).toHaveLength(1);
    }
    expect(await nodes.valuesOf(log)).toEqual(['second', 'ab', 'ab', 'bc']);
  });
});

it('completes a recovery after a power cut at any write of the survivor', async () => {
  let cuts = 0;
  for (let isCut = true; isCut; cuts += 1) {
    if (cuts > 0) await nodes.stop();
    const log = await created(4096);
    await cut('ab');
    const { planId } = await plan();
    const disk = nodes.disks.get('c')!;
    let left = cuts;
    isCut = false;
    disk.onOperation = ({ method }) => {
      if (!/sync|rename/i.test(method) || left-- !== 0) return;
      isCut = true;
      disk.cutPower();
    };
    let isDone = false;
    const done = recovery()
      .carryOut(planId)
      .then(() => {
        isDone = true;
      });
    await nodes.system.until('a power cut, or the end', () => isCut || isDone);
    await nodes.cutPower('c');
    await nodes.start('c');
    await result(done);
    await nodes.append(log, 'second');
    expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);
  }
  expect(cuts).toBeGreaterThan(5);
});

it('refuses a log that has a quorum, also during an election', async () => {
  const log = await created(0);
  await expect(plan()).rejects.toThrow('has a quorum');
  await cut((await nodes.leader(log)).member.self[0]!);
  await expect(plan()).rejects.toThrow('has a quorum');
});

it('does nothing if the quorum has returned since the plan', async () => {
  const log = await created(0);
  await stopAfter(() => nodes.append(log, 'second'));
  const { planId } = await plan();
  await nodes.start('a');
  await expect(result(recovery().carryOut(planId))).rejects.toThrow('has a quorum');
  expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);
});

it('does not give up the replica of a node that is alive but silent', async () => {
  await created(0);
  await cut('ab');
  await expect(result(recovery({ liveness: { mayAnswer: () => true } }).plan())).rejects.toThrow('is alive, but');
});

it('explains why other logs cannot be recovered', async () => {
  await created(0);
  await result(nodes.system.catalog.create('empty', {}));
  await cut('abc');
  const reasons = { orders: 'no replica to continue', empty: 'no records', default: 'restore', other: 'no log' };
  for (const [name, reason] of Object.entries(reasons)) {
    await expect(result(recovery({}, name).plan())).rejects.toThrow(reason);
  }
});

it('takes the newest survivor, and refuses a plan from before its return', async () => {
  const log = await created(0, 'abcde');
  await stopAfter(async () => {
    await nodes.append(log, 'second');
    await cut('de');
  });
  const { planId } = await plan();
  await nodes.start('e');
  await expect(result(recovery().carryOut(planId))).rejects.toMatchObject({ code: 'ABORTED' });
  expect(await plan()).toMatchObject({ survivor: 'e' });
  await recover();
  expect(await nodes.valuesOf(log)).toEqual(['first', 'second']);
});

it('names all logs of a carrier, also those that the survivor has never seen', async () => {
  await created(4096);
  const { catalog } = nodes.system;
  await nodes.create('deleted');
  await result(catalog.delete('deleted'));
  await stopAfter(() => nodes.create('late'));
  expect((await plan()).logs).toMatchObject([
    { log: 'deleted', endOffset: 1n, isDeleted: true },
    { log: 'late', endOffset: 0n },
    { log: 'orders', endOffset: 1n },
  ]);
});

it('recovers a log at any moment of its move out of a carrier', async () => {
  const large = 'x'.repeat(5000);
  const stages = new Set<string>();
  for (let afterMs = 30; !stages.has('moved'); afterMs += 10) {
    if (stages.size > 0) await nodes.stop();
    const log = await created(4096);
    await nodes.append(log, large);
    await nodes.system.pass(afterMs);
    for (const name of 'ab') await nodes.cutPower(name);
    await nodes.system.pass(500);
    const { carrier, founders } = (await nodes.entryOf(log)).log;
    stages.add(carrier === undefined ? 'moved' : `${founders?.length ?? 0} founders`);
    await recover();
    for (const name of 'ab') await nodes.start(name);
    await nodes.system.until('the move', () => nodes.open(log).some((each) => each.describe().segments > 0));
    await nodes.settled(log, everywhere);
    await nodes.append(log, 'third');
    expect(await nodes.valuesOf(log)).toEqual(['first', large, 'third']);
  }
  expect([...stages]).toEqual(['3 founders', 'moved']);
});

it.each(['on request', 'in time'])('purges a log %s whose move the survivor has missed', async (when) => {
  await created(4096);
  const { catalog, store, clock } = nodes.system;
  const log = await nodes.create('moved');
  await stopAfter(async () => {
    await nodes.append(log, 'x'.repeat(5000));
    await nodes.system.pass(3000);
    expect((await nodes.entryOf(log)).log.carrier).toBeUndefined();
  });
  const after = clock.after.bind(clock);
  // Shortens the hour between two sweeps.
  vi.spyOn(clock, 'after').mockImplementation((ms, ...rest) => after(ms === 3_600_000 ? 2000 : ms, ...rest));
  await recover();
  const [, carrier] = [...nodes.running.get('c')!.replicas.groups()].find(([{ id }]) => id === log.carrier)!;
  // As on a node that runs while it learns of the move.
  carrier.carried(log.id).leave();
  await nodes.system.pass(3000);
  // These may be the last copy of its records.
  expect(carrier.carriedSize(log.id)?.bytes).toBeGreaterThan(0);
  for (const name of 'ab') await nodes.start(name);
  await result(catalog.delete('moved'));
  if (when === 'on request') await result(catalog.purge(log));
  await nodes.system.pass(20_000);
  expect(await result(readEntry(store, log.id, { isCurrent: true }))).toBeUndefined();
  expect(carrier.carriedSize(log.id)).toBeUndefined();
});
