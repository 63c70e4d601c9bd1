import { anonymous } from '@commitlog/api';
import { expect, it } from 'vitest';
import type { Identity } from '../../src/identity/data-directory.js';
import { introduce } from '../../src/members/newcomer.js';
import { handshakeOf } from '../../src/peers/handshake.js';

it('asks for a manual upgrade as soon as it has joined, before its log is open', () => {
  const ids = { clusterId: 'c1', nodeId: 'n4', storageId: 'disk' };
  const identity: Identity = { ...ids, clusterName: 'test', state: 'joining', protocol: 16 };
  const newcomer = { ...ids, advertised: 'n4:7654', bootstrap: false, join: ['n1:7654'], finalizesManually: true };
  const request = { handshake: handshakeOf({ ...ids, nodeId: 'n1' }) };
  const { handshake } = introduce(request, { principal: anonymous }, newcomer, { identity });
  expect(handshake).toMatchObject({ protocolMin: 16, finalizesManually: true });
});
