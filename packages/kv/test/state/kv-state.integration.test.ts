import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Command } from '../../src/state/command.js';
import { KvState } from '../../src/state/kv-state.js';
import { encodeSnapshot } from '../../src/state/snapshot-codec.js';
import { requireRequest } from '../../src/validation.js';
import { encoded, joined, limits, restored, steps, timed } from './commands.js';
import { Model } from './model.js';

const moment = { id: 1, timeMs: 0, stateBytesMax: 2 ** 28 };
const put = (key: string, value: string): Command<string> => ({
  kind: 'transact',
  transaction: { do: [{ kind: 'put', key, value }] },
});

describe('KvState', () => {
  it('gives the same answers as a simple model', async () => {
    const check = (given: Parameters<typeof timed>[0]): void => {
      const [state, model] = [new KvState(limits), new Model()];
      for (const { command, moment: at } of timed(given))
        expect(state.apply(command, at)).toEqual(model.apply(command, at));
      expect(state.revision).toBe(model.revision);
      expect([...state.from('')]).toEqual(
        [...model.entries.values()].sort((one, other) => (one.key < other.key ? -1 : 1)),
      );
    };
    await fc.assert(fc.property(steps, check), { numRuns: 500 });
  });

  it('continues identically from a snapshot, whose encoding other commands interrupt', async () => {
    const check = (given: Parameters<typeof timed>[0], before: number): void => {
      const state = new KvState(limits);
      const all = [...timed(given)];
      for (const { command, moment: at } of all.slice(0, before)) state.apply(command, at);
      const expected = encoded(state);
      const blocks = encodeSnapshot(state.copy());
      const answers = all.slice(before).map(({ command, moment: at }) => state.apply(command, at));
      expect(joined(blocks)).toEqual(expected);
      const other = restored(expected);
      expect(all.slice(before).map(({ command, moment: at }) => other.apply(command, at))).toEqual(answers);
      expect(encoded(other)).toEqual(encoded(state));
      expect(other.bytes).toBe(state.bytes);
    };
    await fc.assert(fc.property(steps, fc.nat(40), check), { numRuns: 500 });
  });

  it('refuses a transaction that reads more than fits into an answer', () => {
    const state = new KvState(limits);
    const get = { kind: 'get', key: 'a' } as const;
    const operations = [{ kind: 'put', key: 'a', value: 'x'.repeat(2 ** 20) } as const, ...new Array(7).fill(get)];
    const read = (count: number): Command<string> => ({
      kind: 'transact',
      transaction: { do: operations.slice(0, 1 + count) },
    });
    expect(state.apply(read(7), moment)).toMatchObject({ kind: 'done' });
    operations.push(get);
    expect(state.apply(read(8), moment)).toEqual({ kind: 'refused', reason: 'too-large' });
  });

  it('keeps one change for each revision, with all events in order', async () => {
    const check = (given: Parameters<typeof timed>[0]): void => {
      const state = new KvState({ ...limits, historyMs: 2 ** 40 });
      const keys = new Map<string, unknown>();
      for (const { command, moment: at } of timed(given)) state.apply(command, at);
      for (let revision = 1; revision <= state.revision; revision += 1) {
        for (const event of state.history.at(revision)!) {
          if (event.value === undefined) keys.delete(event.key);
          else keys.set(event.key, event);
        }
      }
      expect(new Map([...state.from('')].map((entry) => [entry.key, entry]))).toEqual(keys);
    };
    await fc.assert(fc.property(steps, check), { numRuns: 300 });
  });

  it('refuses to grow beyond the limit, but replaces and deletes keys', () => {
    const state = new KvState(limits);
    state.apply(put('a', 'x'.repeat(100)), moment);
    const full = { ...moment, stateBytesMax: state.bytes };
    expect(state.apply(put('b', 'x'), full)).toEqual({ kind: 'refused', reason: 'full' });
    expect(state.apply({ kind: 'open-session', ttlMs: 1 }, full)).toEqual({ kind: 'refused', reason: 'full' });
    expect(state.apply({ kind: 'grant-lease', ttlMs: 1 }, full)).toEqual({ kind: 'refused', reason: 'full' });
    expect(state.apply(put('a', 'y'.repeat(100)), full)).toMatchObject({ revision: 2 });
    expect(state.apply(put('a', 'y'.repeat(101)), full)).toMatchObject({ reason: 'full' });
    const remove: Command<string> = { kind: 'transact', transaction: { do: [{ kind: 'delete-prefix', prefix: '' }] } };
    expect(state.apply(remove, { ...moment, stateBytesMax: 1 })).toMatchObject({ results: [{ changed: 1 }] });
    expect(state.bytes).toBe(0);
  });

  it.each([
    [1, 176 * 1024],
    [1024, 48.125 * 2 ** 20],
  ])('exceeds the limit by at most 1,024 answers per session, of %i operations', (count, excessBytes) => {
    const state = new KvState(limits);
    state.apply(put('a', 'x'), moment);
    state.apply({ kind: 'open-session', ttlMs: 1000 }, moment);
    const full = { ...moment, stateBytesMax: state.bytes };
    const read = (key: string, sequence: number, firstOpen: number): Command<string> => ({
      kind: 'transact',
      transaction: { do: new Array(count).fill({ kind: 'get', key }) },
      request: requireRequest({ session: moment.id, sequence, firstOpen }),
    });
    for (let sequence = 1; sequence <= 1500; sequence += 1)
      state.apply(read('missing', sequence, Math.max(1, sequence - 1023)), full);
    expect(state.bytes - full.stateBytesMax).toBe(excessBytes);
    expect(() => read('missing', 1501, 1501 - 1024)).toThrow('firstOpen');
    expect(state.apply(read('a', 1501, 1501 - 1023), full)).toEqual({ kind: 'refused', reason: 'full' });
    expect(state.apply({ kind: 'open-session', ttlMs: 1 }, full)).toEqual({ kind: 'refused', reason: 'full' });
    state.apply({ kind: 'end-lease', lease: 1 }, { ...full, timeMs: 100_000 });
    expect(state.bytes).toBeLessThan(full.stateBytesMax);
  });

  it.each([
    ['short keys', (at: number) => `k/${at}`],
    ['keys that are not ASCII', (at: number) => `${'茶'.repeat(100)}${at}`],
  ])('does not underestimate the snapshot of %s', (_kind, keyOf) => {
    const state = new KvState(limits, { revision: 10_000_000 });
    for (let at = 0; at < 1000; at += 1) state.apply(put(keyOf(at), 'x'), moment);
    expect(state.snapshotBytes).toBeGreaterThanOrEqual(encoded(state).length);
    expect(restored(encoded(state)).snapshotBytes).toBe(state.snapshotBytes);
    state.apply({ kind: 'transact', transaction: { do: [{ kind: 'delete-prefix', prefix: '' }] } }, moment);
    expect(state.snapshotBytes).toBe(0);
  });

  it('removes expired sessions', () => {
    const state = new KvState(limits);
    state.apply({ kind: 'open-session', ttlMs: 1000 }, moment);
    expect(state.bytes).toBeGreaterThan(0);
    state.apply({ kind: 'end-lease', lease: 1 }, { ...moment, timeMs: 100_000 });
    expect(state.bytes).toBe(0);
  });
});
