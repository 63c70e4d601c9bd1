import { adminV1 } from '@commitlog/api';
import { expect, it } from 'vitest';
import { nodesOf } from '../../src/console/nodes.js';
import type { ConsoleRequest } from '../../src/console/request.js';

it('stays well with a restarted removed node, and asks for a certificate and for space', async () => {
  const { Role, Health } = adminV1;
  const member = (nodeId: string, role: adminV1.Role) => ({ nodeId, address: '', role, health: Health.ALIVE });
  const alarms = [
    { kind: 'certificate-expiry', message: 'It expires.', isWarning: true },
    { kind: 'low-disk-space', message: 'Its disk is 90 % full.', isWarning: true },
  ];
  const status = { nodeId: 'n1', alarms, leaderId: 'n1', targetVoters: 1 };
  const request = {
    session: { permissions: { requireClusterAdmin() {} } },
    ...{ context: {}, host: '127.0.0.1', clock: { wallMs: () => 0 } },
    services: {
      adminService: {
        getClusterStatus: () => status,
        listMembers: () => ({ members: [member('n1', Role.VOTER), member('n2', Role.REMOVED)] }),
        getLogsHealth: async () => undefined,
      },
    },
    // It gets no records any more, so it never catches up.
    askStatus: async () => ({ ...status, nodeId: 'n2', isCatchingUp: true }),
    timeline: { address: { host: '127.0.0.1', port: 7655 }, isRemote: false },
  };
  expect(await nodesOf(request as unknown as ConsoleRequest)).toMatchObject({
    isWell: true,
    needsRenewal: true,
    needsSpace: true,
    nodes: [{ id: 'n1' }, { id: 'n2', role: 'removed' }],
  });
});
