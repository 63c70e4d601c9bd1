import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { MoveRules, type MoveRulesComponents, moveLimits } from '../../src/replicas/move-rules.js';
import { defaultEntry } from '../logs/test-system.js';

const mebibyte = 2 ** 20;

interface Situation {
  readonly mebibytes: number;
  readonly recent?: number;
  readonly groups?: number;
  readonly groupsIdleMs?: number;
  readonly limit?: number;
  readonly replicas?: 3 | 5;
}

it.each<[string, Situation, string | undefined]>([
  ['is small, in any number of parts', { mebibytes: 64 }, undefined],
  ['is busy', { mebibytes: 9, recent: 9, groups: 199 }, 'busy'],
  ['is busy on a crowded node', { mebibytes: 9, recent: 9, groups: 200 }, undefined],
  ['is large', { mebibytes: 65, groups: 99 }, 'large'],
  ['is large on a crowded node', { mebibytes: 65, groups: 100 }, undefined],
  ['is large next to idle groups', { mebibytes: 65, groups: 500, groupsIdleMs: 3_700_000 }, 'large'],
  ['is large and idle', { mebibytes: 65, recent: 0 }, undefined],
  ['exceeds the limit of the node', { mebibytes: 2, limit: 1, recent: 0, groups: 500 }, 'size-limit'],
  ['needs five replicas', { mebibytes: 0, replicas: 5, groups: 500 }, 'settings'],
])('decides on a log that %s', (_, situation, expected) => {
  const { mebibytes, recent = 1, groups = 0, groupsIdleMs = 0, limit = 1024, replicas = 3 } = situation;
  const clock = new SimulatedClock();
  const log = { ...defaultEntry.log, settings: { replicas, retention: {} } };
  const group = { describe: () => ({ lastAppendTimeMs: clock.wallMs() - groupsIdleMs }) };
  const components: MoveRulesComponents = { clock, groups: () => Array(groups).fill([log, group]) };
  const rules = new MoveRules({ ...moveLimits, smallBytesMax: limit * mebibyte }, components);
  const carriedSize = (_id: string, sinceMs?: number) => {
    return { endOffset: 1e6, parts: 1e6, bytes: mebibyte * (sinceMs === undefined ? mebibytes : recent) };
  };
  expect(rules.reasonFor(log, { carriedSize })?.name).toBe(expected);
});
