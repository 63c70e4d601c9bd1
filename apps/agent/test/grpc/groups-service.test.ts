import type { CallContext } from '@commitlog/api';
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
