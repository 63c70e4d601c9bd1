import { setImmediate as nextTurn } from 'node:timers/promises';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import type { WaitReason } from '../../src/replicas/awaited-groups.js';
import { CatchUp, type CatchUpComponents } from '../../src/replicas/catch-up.js';

function group() {
  const configuration = { voters: ['a@new', 'b@1', 'c@1'], outgoing: [], learners: [] };
  const status = { self: 'a@new', commitIndex: 9, configuration: { index: 1, configuration } };
  return {
    configuration,
    metadata: '',
    confirm: async () => {},
    member: { leader: 'b@1' as string | null, status },
  };
}

function node(reason: WaitReason | undefined, isComplete = false) {
  const clock = new SimulatedClock();
  const state = { reason, isComplete, log: group(), system: group(), info: vi.fn<() => void>() };
  const log = { id: 'l', name: 'orders', state: 'active' };
  const catchUp = new CatchUp({
    ...{ clock, log: state.log, system: () => state.system, isGone: () => false },
    confirmCatalog: async () => {},
    awaited: { find: async () => (state.reason ? [{ log, reason: state.reason }] : []) },
    mark: { isSet: async () => state.isComplete, set: async () => void Object.assign(state, { isComplete: true }) },
    logger: { debug() {}, warn() {}, info: state.info },
  } as unknown as CatchUpComponents);
  catchUp.start();
  const isDoneAfter = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed += 1) {
      clock.advance(1000);
      await nextTurn();
    }
    return catchUp.isDone;
  };
  return { state, catchUp, isDoneAfter };
}

it('does not report that it has caught up if it is stopped before', async () => {
  const { state, catchUp, isDoneAfter } = node(undefined);
  catchUp.stop();
  expect(await isDoneAfter(1)).toBe(false);
  expect(state.info).not.toHaveBeenCalled();
});

it.each(['copying', 'behind'] as const)('waits without a time limit for a log that is %s', async (reason) => {
  const { state, isDoneAfter } = node(reason);
  expect(await isDoneAfter(3600)).toBe(false);
  state.reason = undefined;
  expect(await isDoneAfter(1)).toBe(true);
  expect(state.isComplete).toBe(true);
});

it('leaves a log out after a minute without a quorum, until it has one again', async () => {
  const { state, isDoneAfter } = node('stopped');
  expect(await isDoneAfter(55)).toBe(false);
  expect(await isDoneAfter(10)).toBe(true);
  expect(state.isComplete).toBe(false);
  state.reason = 'copying';
  expect(await isDoneAfter(3)).toBe(false);
  state.reason = 'stopped';
  expect(await isDoneAfter(55)).toBe(false);
});

it('raises an alarm for a log that it leaves out although its nodes are up', async () => {
  const { catchUp, isDoneAfter } = node('leaderless');
  await isDoneAfter(5);
  expect(catchUp.alarms()).toEqual([]);
  expect(await isDoneAfter(60)).toBe(true);
  expect(catchUp.alarms()).toMatchObject([{ message: expect.stringContaining('no leader of orders') }]);
});

it.each(['log', 'system'] as const)('waits until its lost disk has no vote: %s', async (name) => {
  const { state, isDoneAfter } = node(undefined);
  state[name].configuration.voters[0] = 'a@lost';
  expect(await isDoneAfter(100)).toBe(false);
  state[name].configuration.voters[0] = 'a@new';
  expect(await isDoneAfter(1)).toBe(true);
});

it.each([true, false])('does without the catalog only if it has lost nothing: %s', async (isComplete) => {
  const { state, isDoneAfter } = node(undefined, isComplete);
  state.system.member.leader = null;
  expect(await isDoneAfter(100)).toBe(isComplete);
});
