import { type Clock, TaskLimit } from '@commitlog/runtime';
import { nodeClock } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import type { KafkaClient } from '../src/client.js';
import { MatchedTopics } from '../src/matched-topics.js';

it('pauses after a slow search, and for longer if no topic has changed', async () => {
  let [nowMs, searches] = [0, 0];
  const all = async () => {
    [nowMs, searches] = [nowMs + 40_000, searches + 1];
    return [{ name: 'orders' }];
  };
  const client = { caller: new AbortController(), session: { permissions: { may: () => true } }, topics: { all } };
  const clock = { monotonicMs: () => nowMs, after: (ms, work) => nodeClock.after(ms, work) } as Clock;
  const matched = new MatchedTopics(client as unknown as KafkaClient, { clock, patternTurns: new TaskLimit(1) });
  const searchesAfter = async (pauseMs: number, changes: number): Promise<number> => {
    matched.answered('billing', 'o.*', changes);
    nowMs += pauseMs;
    expect(await matched.of('billing', undefined)).toEqual({ pattern: 'o.*', topics: ['orders'] });
    return searches;
  };
  expect([await searchesAfter(0, 1), await searchesAfter(1999, 2), await searchesAfter(1, 2)]).toEqual([1, 1, 2]);
  expect([await searchesAfter(29_999, 2), await searchesAfter(1, 2)]).toEqual([2, 3]);
});

it('matches for only one connection in each turn of the event loop', async () => {
  const turns: (() => void)[] = [];
  const clock = { monotonicMs: () => 0, after: (_ms: number, work: () => void) => turns.push(work) };
  const components = { clock: clock as unknown as Clock, patternTurns: new TaskLimit(1) };
  let matches = 0;
  const session = { permissions: { may: () => ++matches } };
  const client = { caller: new AbortController(), session, topics: { all: async () => [{ name: 'orders' }] } };
  for (const _ of [1, 2, 3]) void new MatchedTopics(client as unknown as KafkaClient, components).of('billing', 'o.*');
  for (const expected of [1, 2, 3]) {
    await new Promise(setImmediate);
    expect(matches).toBe(expected);
    turns.shift()!();
  }
});
