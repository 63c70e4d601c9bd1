import { afterEach, expect, test, vi } from 'vitest';
import { GroupConsumer } from '../../src/group/group-consumer.js';
import { GroupSyncs } from '../../src/group/membership/syncs.js';
import { ReadTurns } from '../../src/group/reading/read-turns.js';
import { checkedSettings } from '../../src/group/settings.js';
import { CommitlogError, type ConsumerCallbacks, text } from '../../src/index.js';
import { ConsumerObservation } from '../../src/node/consumer-observation.js';
import { ModelWorld } from './model.js';

afterEach(() => void vi.restoreAllMocks());

const denied = new CommitlogError('PERMISSION_DENIED', 'may not join');

function open(on: ConsumerCallbacks = {}) {
  const warnings: unknown[] = [];
  vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void warnings.push(warning));
  const world = new ModelWorld();
  const consumer = new GroupConsumer(checkedSettings({ group: 'billing', logs: 'jobs/*', on }, text()), {
    ...{ world, syncs: new GroupSyncs(world), turns: new ReadTurns(world.clock) },
    observerOf: (group) => new ConsumerObservation(group, false),
  });
  return { world, consumer, warnings };
}

test('on.error gets the failure of a run() that is not awaited', async () => {
  const error = vi.fn<() => void>();
  const { world, consumer, warnings } = open({ error });
  world.trouble = denied;
  void consumer.run(() => {});
  await world.pass(5000);
  expect([error.mock.calls, warnings]).toEqual([[[denied]], []]);
});

test('that failure is a process warning if on.error rejects', async () => {
  const { world, consumer, warnings } = open({ error: (error): unknown => Promise.reject(error) });
  world.trouble = denied;
  void consumer.run(() => {});
  await world.pass(5000);
  expect(warnings).toEqual([expect.stringMatching(/group "billing".*may not join/)]);
});

test('an awaited run() only rejects, even if it fails at once', async () => {
  const { world, consumer, warnings } = open();
  world.trouble = denied;
  const run = async (handler: unknown) => await consumer.run(handler as never);
  await expect(run('no handler')).rejects.toThrow('expected a function');
  await expect(run(() => {})).rejects.toBe(denied);
  await world.pass(5000);
  expect(warnings).toEqual([]);
});

test.each([
  [{ missingPartition: 'jobs/1' }, [expect.stringContaining('"jobs/1" is missing')]],
  [{ matchesNoLog: true }, [expect.stringMatching(/matches "jobs\/\*".*whether a log was deleted$/)]],
  [{ unreadAncestor: 'jobs/0' }, [expect.stringContaining('group reset billing --log jobs/0 --to end')]],
  [{ matchesNoLog: false }, []],
])('a consumer warns once of logs that it cannot get: %j', async (absence, expected) => {
  const { world, consumer, warnings } = open();
  const sync = world.sync.bind(world);
  world.sync = async (request) => ({
    members: (await sync(request)).members.map((state) => ({ ...state, ...absence })),
  });
  void consumer.run(() => {});
  await world.pass(10_000);
  expect(warnings).toEqual(expected);
});

test.each([
  ['warns', {}, ['2 records', '1 record']],
  ['with on.skipped does not warn', { skipped() {} }, []],
])('a consumer %s of records that retention has removed', async (_, on, counts) => {
  const { world, consumer, warnings } = open(on);
  world.put('jobs/0', 'a', 'b', 'c', 'd');
  world.assign('jobs/0', { cursor: 2 });
  world.assigned[0]!.skipped = 2n;
  world.starts.set('jobs/0', 3);
  void consumer.run(() => {});
  await world.pass(3000);
  expect(warnings).toEqual(counts.map((count) => expect.stringContaining(`skipped ${count} of log "jobs/0"`)));
});

test('on.error hears of missed deadlines only if the coordinator stays slow', async () => {
  const error = vi.fn<() => void>();
  const { world, consumer } = open({ error });
  const late = new CommitlogError('DEADLINE_EXCEEDED', 'no answer in time', { retryable: true });
  world.trouble = late;
  void consumer.run(() => {});
  await world.pass(1500);
  world.trouble = undefined;
  await world.pass(3000);
  expect(error).not.toHaveBeenCalled();
  world.trouble = late;
  await world.pass(6000);
  expect(error).toHaveBeenCalledWith(late);
});
