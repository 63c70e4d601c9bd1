import { stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { CarriedLogs } from '../../src/carried/carried-logs.js';
import { type CarriedStep, encodeCarried } from '../../src/entries/carried-batch.js';
import type { CarriedLog, OpenedProducer, ReplicatedLog } from '../../src/index.js';
import { encodeRequest } from '../../src/producers/log-request.js';
import { LogState } from '../../src/state/log-state.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

/*
 * The invariant of this file: the state and the answers of a member depend only on the committed
 * entries. They are the same after it has applied each entry, installed a snapshot, or restarted.
 */

type Kind = 'append' | CarriedStep;
const kinds: readonly Kind[] = ['append', 'freezing', 'release', 'removal'];

function sequencesOf(length: number): Kind[][] {
  return length === 0 ? [[]] : sequencesOf(length - 1).flatMap((before) => kinds.map((kind) => [...before, kind]));
}

function stateAfter(sequence: readonly Kind[]): CarriedLogs {
  const carried = new CarriedLogs();
  const state = new LogState(undefined, carried);
  for (const [at, kind] of sequence.entries()) {
    const entry = encodeCarried(kind === 'append' ? { kind, log: 'tea', batch: batchOf(['a']) } : { kind, log: 'tea' });
    stampBatch(entry, { index: at + 1, term: 1, baseOffset: 0, appendTime: 1000 + at });
    state.apply(entry);
  }
  return carried;
}

test('a snapshot yields the state of the entries that it replaces, in any order', () => {
  for (const sequence of [1, 2, 3, 4, 5].flatMap(sequencesOf)) {
    const snapshot = stateAfter(sequence).encode();
    for (const applied of sequence.keys()) {
      const late = stateAfter(sequence.slice(0, applied));
      late.resume(snapshot);
      expect(late.encode()?.toString('latin1'), `${applied} of ${sequence}`).toBe(snapshot?.toString('latin1'));
    }
  }
});

type Operation = (log: CarriedLog, producer: OpenedProducer) => Promise<unknown>;

const operations = {
  append: (log, producer) =>
    log.append(batchOf(['c'], producer, 2)).then(({ baseOffset, isDuplicate }) => [baseOffset, isDuplicate]),
  open: (log) => log.openProducer({ name: 'other' }),
  metadata: (log) => log.changeMetadata((current) => `${current}+`),
  trim: (log) => log.trim(1),
  close: (log) => log.appendRequest(encodeRequest({ close: true })),
  freeze: (log) => log.freeze(),
  release: (log) => log.release(),
  remove: (log) => log.remove(),
} satisfies Record<string, Operation>;
type Name = keyof typeof operations;
type Way = 'entries' | 'snapshot' | 'snapshot and restart';

interface History {
  /** Operations that the late member applies. */
  readonly seen: readonly Name[];
  /** Operations during which it is away. */
  readonly missed: readonly Name[];
}

interface CaughtUp {
  readonly logs: Logs;
  readonly late: ReplicatedLog;
  /** The log on the late member. Without a restart, it is the object from before the pause. */
  readonly tea: CarriedLog;
  readonly producer: OpenedProducer;
}

/** Runs a history. One member catches up in the given way, and then leads. */
async function catchUp({ seen, missed }: History, way: Way): Promise<CaughtUp> {
  const logs = await new Logs('catch up', {
    carriesLogs: true,
    retention: { bytesMax: 10_000, checkMs: 200 },
  }).startAll();
  const leader = await logs.leader();
  const [group, away] = [logs.logs[leader]!, (leader + 1) % 3];
  const first = group.carried('tea');
  const producer = await logs.settled(first.openProducer());
  for (const at of [0, 1]) await logs.settled(first.append(batchOf([`${at}`], producer, at)));
  for (const name of seen) await logs.settled<unknown>(operations[name](first, producer));
  await logs.settle();
  let late = logs.logs[away]!;
  let tea = late.carried('tea');
  if (way !== 'entries') logs.pause(away);
  for (const name of missed) await logs.settled<unknown>(operations[name](first, producer));
  const lastMissed = group.member.appliedIndex;
  const filler = group.carried('filler');
  for (let at = 0; at < 20; at += 1) await logs.settled(filler.append(batchOf(['x'.repeat(3000)])));
  await logs.settled(filler.remove());
  await logs.until('the filler is erased', () => group.eraseRemoved(group.lastRemoval));
  await logs.until('the missed entries are trimmed', () => group.describe().firstIndex > lastMissed);
  await logs.pass(50);
  logs.goOn(away);
  await logs.settle();
  if (way === 'snapshot and restart') {
    await logs.cutPower(away);
    late = await logs.start(away);
    tea = late.carried('tea');
    await logs.settle();
  }
  await logs.settled(group.member.transfer(late.member.self));
  await logs.until('the late member leads', () => late.member.isLeader);
  return { logs, late, tea, producer };
}

/** The answer to each operation, and the state of the log before it. */
async function answersAfter(history: History, way: Way): Promise<unknown[]> {
  const { logs, tea, producer } = await catchUp(history, way);
  const answerOf = (call: Promise<unknown>): Promise<unknown> => logs.settled(call.catch(({ code }) => code));
  const answers: unknown[] = [];
  for (const [name, operation] of Object.entries(operations)) {
    const { firstOffset, endOffset, isClosed, isFrozen, isReleased, hasMoved, metadata } = tea;
    const state = { firstOffset, endOffset, isClosed, isFrozen, isReleased, hasMoved, metadata };
    const values = await answerOf(valuesIn(tea));
    answers.push({ name, state, values, answer: await answerOf(operation(tea, producer)) });
  }
  expect(logs.failures).toEqual([]);
  await logs.stop();
  return answers;
}

test.each<History>([
  { seen: [], missed: ['append', 'open'] },
  { seen: [], missed: ['metadata', 'trim'] },
  { seen: [], missed: ['append', 'close'] },
  { seen: [], missed: ['append', 'freeze'] },
  { seen: [], missed: ['close', 'freeze', 'release'] },
  { seen: ['freeze'], missed: ['release'] },
])('a new leader answers alike after it has missed $missed', async (history) => {
  const expected = await answersAfter(history, 'entries');
  expect(await answersAfter(history, 'snapshot')).toEqual(expected);
  expect(await answersAfter(history, 'snapshot and restart')).toEqual(expected);
});

const removals: readonly History[] = [
  { seen: [], missed: ['remove'] },
  { seen: ['freeze'], missed: ['release', 'remove'] },
  { seen: ['freeze', 'release'], missed: ['remove'] },
];

// A snapshot has no record of a removed log, so the reason for a refusal may differ.
test.each(removals.flatMap((history) => (['entries', 'snapshot'] as const).map((way) => ({ ...history, way }))))(
  'a log stays removed after $seen, and $missed by $way',
  async ({ way, ...history }) => {
    const { logs, late, tea, producer } = await catchUp(history, way);
    expect(tea.isFrozen).toBe(history.seen.includes('freeze'));
    for (const operation of Object.values(operations)) {
      await logs.settled(operation(tea, producer).catch(() => {}));
      expect([late.carriedSize('tea'), late.frozenLogs()]).toEqual([undefined, []]);
    }
    await expect(logs.settled(tea.remove())).resolves.toBeUndefined();
    await logs.stop();
  },
);

/**
 * Cuts the leader off when the others have stored the entry of an operation, and calls `release` on
 * the next leader before it has applied that entry.
 */
async function releaseEarly(logs: Logs, entries: number, operation: () => Promise<void>): Promise<ReplicatedLog> {
  await logs.settle();
  const old = await logs.leader();
  const index = logs.logs[old]!.member.status.lastIndex + entries;
  const others = logs.logs.filter((_, at) => at !== old).map((log) => log!);
  let release: Promise<unknown> | undefined;
  let appliedIndex = Number.POSITIVE_INFINITY;
  logs.network.onPacket = () => {
    if (others.every(({ member }) => member.status.lastIndex >= index)) logs.cutOff(old);
    const next = others.find(({ member }) => member.isLeader);
    if (next === undefined || release !== undefined) return;
    appliedIndex = next.member.appliedIndex;
    release = next
      .carried('tea')
      .release()
      .catch(() => {});
  };
  operation().catch(() => {});
  await logs.until('another member leads', () => release !== undefined);
  expect(appliedIndex).toBeLessThan(index);
  await logs.settled(release!);
  logs.heal();
  await logs.settle();
  return await logs.leading(old);
}

test('a new leader does not release a log whose removal it has yet to apply', async () => {
  const logs = await new Logs('early release').startAll();
  const tea = (await logs.leading()).carried('tea');
  await logs.settled(tea.freeze());
  const next = await releaseEarly(logs, 1, () => tea.remove());
  expect(next.frozenLogs()).toEqual([]);
  await logs.stop();
});

test('a new leader releases a log whose freezing it has yet to apply', async () => {
  const logs = await new Logs('early release').startAll();
  const tea = (await logs.leading()).carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  const next = await releaseEarly(logs, 2, () => tea.freeze());
  expect(next.carried('tea').isReleased).toBe(true);
  await logs.stop();
});
