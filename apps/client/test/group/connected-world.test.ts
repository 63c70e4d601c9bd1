import type { groupsV1 } from '@commitlog/api/client';
import { expect, test } from 'vitest';
import type { ClientScope } from '../../src/connection/scopes.js';
import { ConnectedWorld } from '../../src/group/connected-world.js';

test('keeps a dead letter that a repetition would double off frames, which a server may close', async () => {
  const routes: unknown[] = [];
  const appendDeadLetters = async (_request: unknown, settings?: { framedTo?: string }) =>
    routes.push(settings?.framedTo);
  const world = new ConnectedWorld({ components: {}, groups: { appendDeadLetters } } as unknown as ClientScope);
  for (const offset of [7n, undefined]) await world.appendDeadLetters({ offset } as groupsV1.AppendDeadLettersRequest);
  expect(routes).toEqual([undefined, '']);
});
