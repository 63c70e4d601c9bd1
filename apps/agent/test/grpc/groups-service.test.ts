import { ApiError, type CallContext } from '@commitlog/api';
import { expect, test } from 'vitest';
import { type GroupsServiceComponents, groupsService } from '../../src/grpc/groups-service.js';

const context = { timesForwarded: 0 } as CallContext;

function serviceWith(logs: unknown): ReturnType<typeof groupsService> {
  const components = { self: 'n1', system: () => undefined, logs: () => logs };
  return groupsService(components as unknown as GroupsServiceComponents);
}

test('a node that has not opened the store yet lets callers try again', async () => {
  await expect(serviceWith({}).sync({ members: [] }, context)).rejects.toMatchObject({ code: 'NO_LEADER' });
});

test('a cluster with older nodes says that it has no consumer groups yet', async () => {
  const error = { code: 'FAILED_PRECONDITION' };
  await expect(serviceWith(undefined).sync({ members: [] }, context)).rejects.toMatchObject(error);
});

test('a node counts and replays dead letters itself only for a coordinator of an earlier release', async () => {
  const serviceOf = (code: ApiError['code'], log: object): ReturnType<typeof groupsService> => {
    const client = () => ({
      replayDeadLetters: () => Promise.reject(new ApiError(code, 'refused')),
      describeGroup: async () => ({ logs: [log] }),
    });
    return groupsService({
      ...{ self: 'n1', system: () => ({ member: { leader: 'n2@disk' } }), logs: () => ({}) },
      forwarding: { open: () => ({ channel: { client }, release() {} }) },
      deadLetters: { replay: async () => 'here', addTo: async () => 'here' },
    } as unknown as GroupsServiceComponents);
  };
  const request = { group: 'shop', log: 'orders', isToSource: false, after: '', limit: 0 };
  const [earlier, upgraded] = [serviceOf('UNIMPLEMENTED', {}), serviceOf('UNAVAILABLE', { takesReplays: false })];
  expect(await earlier.replayDeadLetters(request, context)).toBe('here');
  expect(await earlier.describeGroup(request, context)).toBe('here');
  await expect(upgraded.replayDeadLetters(request, context)).rejects.toThrow('refused');
  expect(await upgraded.describeGroup(request, context)).not.toBe('here');
});
