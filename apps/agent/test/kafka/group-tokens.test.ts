import { brokerWith, caller } from '@commitlog/broker/test/test-broker.js';
import { errorCodes, type RequestContext } from '@commitlog/kafka';
import type { GroupComponents, KafkaClient } from '@commitlog/kafka-broker';
import { groupAdministrationHandlers } from '@commitlog/kafka-broker';
import { SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it, vi } from 'vitest';
import { deleteGroup, resetGroup } from '../../src/console/cursors.js';
import type { ConsoleRequest } from '../../src/console/request.js';

// The group "billing" has a cursor in the log "orders".
describe.each([
  { rights: ['admin group billing', 'admin log billing', 'produce log orders'], isAllowed: false },
  { rights: ['admin group billing', 'consume log orders'], isAllowed: true },
  { rights: ['admin group billing', 'admin log orders'], isAllowed: true },
])('a token with $rights', ({ rights, isAllowed }) => {
  const mayUse = (name: string, actions: readonly string[] = [], _isRequired?: boolean, kind = 'log'): boolean =>
    actions.some((action) => rights.includes(`${action} ${kind} ${name}`));
  const session = brokerWith({}).session({ ...caller, mayUse });

  it(`${isAllowed ? 'deletes' : 'does not delete'} the group as a Kafka client`, async () => {
    const remove = vi.fn<(request: object) => Promise<object>>(async () => ({}));
    const committed = async () =>
      new Map([
        ['id', { indexed: { id: 'id', name: 'orders' } }],
        ['deleted', {}],
      ]);
    const groups = { kafka: { committed }, administration: { delete: remove } };
    const node = { system: { opened: { member: { isLeader: true } } }, groups };
    const client = { caller, session } as unknown as KafkaClient;
    const components = { node, clock: new SimulatedClock() } as unknown as GroupComponents;
    const { DeleteGroups } = groupAdministrationHandlers(client, components);
    const { results } = await DeleteGroups!({ groupsNames: ['billing'] }, {} as RequestContext);
    expect(results![0]!.errorCode).toBe(isAllowed ? undefined : errorCodes.GROUP_AUTHORIZATION_FAILED);
    expect(remove.mock.calls.map(([request]) => request)).toEqual(
      isAllowed ? [{ group: 'billing', only: { ids: ['id'] } }] : [],
    );
  });

  it(`${isAllowed ? 'changes' : 'does not change'} the cursor in the console`, async () => {
    const answer = async () => ({ logs: [{ log: 'orders', logId: 'id', newCursor: 0n }], next: '' });
    const request = {
      parameters: { group: 'billing', to: 'end' },
      session,
      services: { groupsService: { describeGroup: answer, resetGroup: answer, deleteGroup: answer } },
    } as unknown as ConsoleRequest;
    for (const change of [resetGroup, deleteGroup]) {
      const outcome = await change(request).then(
        () => 'done',
        ({ code }) => code,
      );
      expect(outcome).toBe(isAllowed ? 'done' : 'PERMISSION_DENIED');
    }
  });
});
