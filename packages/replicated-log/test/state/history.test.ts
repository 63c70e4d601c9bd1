import type { Log, LogPosition } from '@commitlog/log';
import { encodeBatch, KeptWriter, stampBatch } from '@commitlog/record';
import { expect, test } from 'vitest';
import { encodeTrim } from '../../src/entries/control-batches.js';
import { encodeSwitch } from '../../src/entries/switch-batch.js';
import { decodeState } from '../../src/state/derived-state.js';
import { awaitedHistory, withinHistory } from '../../src/state/history.js';
import { LogState } from '../../src/state/log-state.js';
import { newestState } from '../../src/storage/saved-state.js';

/** A state that has applied four records, and the entries of a run that keeps the last two. */
function example() {
  const state = new LogState();
  const applied: Buffer[] = [];
  const apply = (...batches: readonly Buffer[]): void => {
    for (const batch of batches) {
      const { index, nextOffset: baseOffset } = state.applied;
      const copy = Buffer.from(batch);
      stampBatch(copy, { index: index + 1, term: 1, baseOffset, appendTime: index });
      applied.push(copy);
      state.apply(copy);
    }
  };
  const positions = [0, 1, 2, 3].map(() => {
    apply(encodeBatch([{ key: Buffer.from('k'), value: Buffer.from('v') }]));
    return state.applied;
  });
  const runThrough = (boundary = state.applied) => {
    const writer = new KeptWriter({ run: boundary.index, entryBytes: 1 });
    writer.add(applied[2]!);
    return [writer.add(applied[3]!)!, writer.finish()!, encodeSwitch({ boundary, parts: 2 })] as const;
  };
  return { state, applied, apply, positions, runThrough, run: runThrough() };
}

const versionOf = (state: LogState) => /"version":(\d)/.exec(state.encode().toString())![1];

test('a switch moves the start of Raft, keeps the first offset, and survives encoding', () => {
  const { state, apply, positions, run } = example();
  expect(versionOf(state)).toBe('1');
  apply(run[0]);
  expect(versionOf(state)).toBe('2');
  state.resume(decodeState(state.encode()));
  apply(run[1], run[2]);
  state.resume(decodeState(state.encode()));
  expect(state).toMatchObject({ start: positions[3], firstOffset: 0, history: { generation: 7 } });
  expect(state.history!.parts.map(([index, nextOffset]) => `${index} ${nextOffset}`)).toEqual(['5 3', '6 4']);
  expect(state.encodedBytesMax).toBeGreaterThanOrEqual(state.encode().length);
});

test.each([[[2]], [[0, 2]], [[1, 2]], [[0, 1, 1, 2]], [[0, 2, 1, 2]]])(
  'ignores the switch among the entries %j of a run',
  (order) => {
    const { state, apply, run } = example();
    apply(...order.map((at) => run[at]!));
    expect(state).toMatchObject({ start: { index: 0 }, history: undefined });
  },
);

test('ignores a run that began before the last switch, or whose records were trimmed', () => {
  const { state, apply, run, runThrough } = example();
  apply(run[0]);
  const stale = runThrough();
  apply(run[1], run[2], ...stale);
  expect(state.history!.generation).toBe(7);
  const trimmed = runThrough();
  apply(encodeTrim(state.applied), ...trimmed);
  expect(state).toMatchObject({ firstOffset: 4, history: { generation: 7, parts: [] } });
});

test('a trim holds, whether it is applied before a switch or after it', () => {
  for (const at of [0, 1, 2, 3]) {
    const { state, apply, positions, run } = example();
    apply(...run.slice(0, at), encodeTrim(positions[2]!), ...run.slice(at));
    expect(state).toMatchObject({ firstOffset: 3, start: positions[3] });
    apply(encodeTrim(withinHistory(1)));
    expect(state.firstOffset).toBe(3);
    expect(state.history!.parts).toHaveLength(2);
  }
});

test('a restored log gets its history from the switch after its start', () => {
  const { state, apply, positions, run } = example();
  state.resume({ ...decodeState(state.encode()), start: positions[3]!, history: awaitedHistory(2) });
  apply(...run);
  expect(state).toMatchObject({ firstOffset: 2, history: { generation: 7, last: undefined } });
});

test('a member that gets a snapshot before its switch has the same history, also after a restart', async () => {
  const { state: leader, applied, apply, run } = example();
  apply(...run);
  const member = new LogState();
  for (const batch of applied.slice(0, 5)) member.apply(batch);
  const checkpoint = member.encode();
  const log = {
    ...{ start: leader.start, firstOnDisk: leader.start, durable: member.applied },
    ...{ checkpoints: [member.applied], readCheckpoint: async () => checkpoint },
  };
  const restarted = new LogState();
  restarted.resume(await newestState(log as unknown as Log, leader.encode()));
  member.installed(decodeState(leader.encode()));
  for (const state of [member, restarted]) {
    expect(state).toMatchObject({ firstOffset: 0, applied: { index: 5 } });
    for (const batch of applied.slice(5)) state.apply(batch);
    expect(state.encode().toString()).toBe(leader.encode().toString());
  }
});

/** An entry that archives the records up to a position, as one object with the largest numbers. */
function archiving(start: LogPosition): Buffer {
  const most = Number.MAX_SAFE_INTEGER;
  const [id, checksum, { nextOffset }] = ['0'.repeat(32), '0'.repeat(64), start];
  const numbers = { bytes: most, objectBytes: most, term: most, appendTime: most, highestTime: most };
  const objects = [{ id, checksum, level: 0, firstOffset: 0, nextOffset, ...numbers }];
  return encodeTrim(start, undefined, { fromIndex: 0, objects });
}

test('an archive gives the state version 4, also when it is empty again', () => {
  const { state, apply, positions } = example();
  apply(archiving(positions[1]!));
  expect([state.start, state.firstOffset, versionOf(state)]).toEqual([positions[1], 0, '4']);
  expect(state.encode().length).toBeLessThan(state.encodedBytesMax);
  apply(encodeTrim(positions[2]!));
  expect([decodeState(state.encode()).archive, versionOf(state)]).toEqual([{ firstOffset: 3, objects: [] }, '4']);
});

test('a trim that an archiving has overtaken still removes its records', () => {
  const { state, apply, positions } = example();
  apply(archiving(positions[2]!), encodeTrim(positions[0]!));
  expect([state.start, state.firstOffset]).toEqual([positions[2], 1]);
});

test('a log gets an archive or a history, whichever begins first', () => {
  const [archived, compacted] = [example(), example()];
  archived.apply(archiving(archived.positions[1]!), ...archived.run);
  expect(archived.state).toMatchObject({ start: archived.positions[1], firstOffset: 0, history: undefined });
  compacted.apply(compacted.run[0], archiving(compacted.positions[1]!));
  expect(compacted.state).toMatchObject({ start: { index: 0 }, archive: undefined });
});
