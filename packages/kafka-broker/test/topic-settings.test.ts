import { expect, it } from 'vitest';
import {
  checkedConfigs,
  configsOf,
  settingsOf,
  withDefaultRetention,
  withRestoredLimits,
} from '../src/topic-settings.js';

const checked = (given: Record<string, string | null>) =>
  checkedConfigs(Object.entries(given).map(([name, value]) => ({ name, value })));
const never = '9223372036854775807';

it.each([
  [{}, { retention: {} }],
  [{ 'retention.ms': '1000', 'retention.bytes': '9' }, { retention: { maxAgeMs: 1000, maxBytes: 9 } }],
  [{ 'retention.ms': '0' }, { retention: { maxAgeMs: 1 } }],
  [{ 'retention.ms': '-1', 'retention.bytes': never }, { retention: {} }],
  [{ 'delete.retention.ms': '5', 'segment.bytes': '52428800' }, { retention: {} }],
  [
    { 'cleanup.policy': 'compact', 'retention.ms': '1000', 'min.compaction.lag.ms': '7' },
    { retention: {}, compaction: { minAgeMs: 7 } },
  ],
  [
    { 'cleanup.policy': 'compact,delete', 'retention.ms': '1000', 'delete.retention.ms': never },
    { retention: { maxAgeMs: 1000 }, compaction: { tombstoneMs: Number.MAX_SAFE_INTEGER } },
  ],
])('stores %j, and returns it as it was given', (given, expected) => {
  const settings = settingsOf(checked(given));
  const { kafka: _, ...fields } = settings;
  expect(fields).toEqual(expected);
  expect(Object.fromEntries(configsOf(settings))).toEqual(given);
});

it.each([
  [{ 'retention.ms': '-1' }, { maxAgeMs: 5 }, { 'retention.ms': '5' }],
  [{ 'retention.ms': '0' }, {}, {}],
  [
    { 'cleanup.policy': 'compact', 'retention.ms': '1000' },
    { maxBytes: 9 },
    { 'cleanup.policy': 'compact,delete', 'retention.bytes': '9' },
  ],
])('after %j, shows a retention of %j that the SDK has set', (given, retention, expected) => {
  expect(Object.fromEntries(configsOf({ ...settingsOf(checked(given)), retention }))).toEqual(expected);
});

const byDefault = { maxAgeMs: 7000, maxBytes: 5000 };

it.each([
  [{}, byDefault],
  [{ 'cleanup.policy': 'compact,delete' }, byDefault],
  [{ 'cleanup.policy': 'compact' }, {}],
  [{ 'retention.ms': '-1' }, {}],
  [{ 'retention.bytes': '9' }, { maxBytes: 9 }],
])('gives a new topic with %j the retention %j', (given, expected) => {
  expect(settingsOf(withDefaultRetention(checked(given), byDefault)).retention).toEqual(expected);
  expect(withDefaultRetention(checked(given), {})).toEqual(checked(given));
});

it.each([
  [byDefault, {}, byDefault],
  [{ maxAgeMs: 1 }, {}, { maxAgeMs: 7000 }],
  [{ maxAgeMs: 7001 }, {}, {}],
  [{}, {}, {}],
  [byDefault, { 'retention.ms': '-1' }, { maxBytes: 5000 }],
  [byDefault, { 'cleanup.policy': 'compact' }, {}],
])('changes a retention of %j with %j to %j', (before, given, expected) => {
  expect(settingsOf(withRestoredLimits(checked(given), before, byDefault)).retention).toEqual(expected);
  expect(withRestoredLimits(checked(given), before, {})).toEqual(checked(given));
});

it('reads values as Kafka does', () => {
  const configs = checked({ 'cleanup.policy': 'compact, delete', preallocate: 'TRUE', 'segment.ms': ' +07 ' });
  expect([...configs.values()]).toEqual(['compact,delete', 'true', '7']);
});

it.each([
  ['retention.mss', '1', 'found "retention.mss"'],
  ['__proto__', '1', 'found "__proto__"'],
  ['retention.ms', '7d', 'retention.ms: expected a whole number from -1'],
  ['retention.ms', '-2', 'found "-2"'],
  ['retention.ms', null, 'found null'],
  ['max.message.bytes', '2147483648', 'to 2147483647'],
  ['cleanup.policy', '', '"delete", "compact" or both'],
  ['message.timestamp.type', 'now', 'one of CreateTime, LogAppendTime'],
  ['min.cleanable.dirty.ratio', '1.5', 'from 0 to 1'],
  ['leader.replication.throttled.replicas', '0'.repeat(201), 'up to 200 characters'],
])('refuses %s with a bad value (%#)', (name, value, message) => {
  expect(() => checkedConfigs([{ name, value }])).toThrow(message);
});
