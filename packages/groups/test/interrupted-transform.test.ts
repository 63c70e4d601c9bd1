import { expect, it } from 'vitest';
import { Group, type StoredParts } from '../src/state/group.js';
import { firstCursor } from '../src/state/group-records.js';

it.each([
  [{ owner: 'lost' }, 'out', 2],
  [{ crashes: { losses: 1 } }, 'out', 2],
  [{ unfinishedOffset: 3 }, 'out', 2],
  [{ restoredResults: { 0: 3 } }, 'out', 2],
  [{ unfinishedOffset: 2 }, 'out', 5],
  [{ owner: 'lost' }, undefined, 5],
])('after retention and %o, an owner with the output %s begins at %i', (stored, outputLog, cursor) => {
  const record = { createdMs: 0 };
  const parts: StoredParts = {
    roster: { phase: 'empty', generation: 0, protocolType: '', protocol: '', leader: '', members: [] },
    cursors: new Map([['in', { ...firstCursor(record), cursor: 2, ...stored }]]),
    latest: new Map(),
    revision: 1,
  };
  const topics = {
    awaitedBy: () => [],
    named: () => [],
    topicOf: () => undefined,
    topicNameOf: () => undefined,
    partitionKeyOf: () => undefined,
    matches: () => false,
  };
  const group = new Group({ name: 'billing', record, createRevision: 1 }, parts, 0, 10_000, topics);
  const selection = { logs: new Set(['in']), version: 1 };
  const subscription = { subject: 'app', patterns: ['in'], matchesDeadLetters: false, isFromStart: true };
  group.hear(
    { id: 'b', selection, subscription, outputLog, from: 'start', held: [], isLeaving: false, host: '' },
    60_000,
  );
  group.settle(60_000);
  group.startAt(group.wantedStarts()[0]!, 5);
  group.settle(60_000);
  expect(group.cursors.get('in')).toMatchObject({ owner: 'b', cursor, skipped: cursor - 2 });
});
