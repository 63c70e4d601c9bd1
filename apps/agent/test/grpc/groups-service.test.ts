import type { CallContext } from '@commitlog/api';
import { expect, test } from 'vitest';
import { type GroupsServiceComponents, groupsService } from '../../src/grpc/groups-service.js';

const context = { timesForwarded: 0 } as CallContext;

test('a node that has not opened the store yet lets callers try again', async () => {
  const service = groupsService({ self: 'n1', system: () => undefined } as unknown as GroupsServiceComponents);
  await expect(service.sync({ members: [] }, context)).rejects.toMatchObject({ code: 'NO_LEADER' });
});
