import type { Clock } from '@commitlog/runtime';
import { expect, it } from 'vitest';
import type { KafkaClient } from '../../src/kafka/client.js';
import { MatchedTopics } from '../../src/kafka/matched-topics.js';

it('pauses after a slow search, and for longer if no topic has changed', async () => {
  let [nowMs, searches] = [0, 0];
  const all = async () => {
    [nowMs, searches] = [nowMs + 40_000, searches + 1];
    return [{ name: 'orders' }];
  };
  const client = { caller: new AbortController(), session: { permissions: { may: () => true } }, topics: { all } };
  const matched = new MatchedTopics(client as unknown as KafkaClient, { monotonicMs: () => nowMs } as Clock);
  const searchesAfter = async (pauseMs: number, changes: number): Promise<number> => {
    matched.answered('billing', 'o.*', changes);
    nowMs += pauseMs;
    expect(await matched.of('billing', undefined)).toEqual({ pattern: 'o.*', topics: ['orders'] });
    return searches;
  };
  expect([await searchesAfter(0, 1), await searchesAfter(1999, 2), await searchesAfter(1, 2)]).toEqual([1, 1, 2]);
  expect([await searchesAfter(29_999, 2), await searchesAfter(1, 2)]).toEqual([2, 3]);
});
