import { setImmediate as turn } from 'node:timers/promises';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { FormerPeers } from '../../src/members/former-peers.js';
import { handshakeOf } from '../../src/peers/handshake.js';

const handshakeIn = (clusterId: string) => handshakeOf({ clusterId, nodeId: 'n2', storageId: '2'.repeat(32) });

function listening() {
  const [clock, abort] = [new SimulatedClock(), new AbortController()];
  const errors: string[] = [];
  const logger = { debug() {}, info() {}, warn() {}, error: (_: object, message: string) => void errors.push(message) };
  const peers = new FormerPeers({ clock, logger, signal: abort.signal });
  let state = 'waits';
  peers.waitForSilence(3000).then(
    () => (state = 'creates'),
    () => (state = 'stopped'),
  );
  const stateAfter = async (ms: number): Promise<string> => {
    await turn();
    clock.advance(ms);
    await turn();
    return state;
  };
  return { peers, abort, errors, stateAfter };
}

it('lets a node create a cluster after the whole wait, if no member has connected', async () => {
  const { peers, stateAfter } = listening();
  peers.hear(handshakeIn(''));
  expect([await stateAfter(2999), await stateAfter(1)]).toEqual(['waits', 'creates']);
});

it('never lets it once a member has connected, and repeats why', async () => {
  const { peers, abort, errors, stateAfter } = listening();
  await stateAfter(2999);
  peers.hear(handshakeIn('ab'.repeat(16)));
  expect(await stateAfter(10_000)).toBe('waits');
  expect(errors).toEqual(Array.from({ length: 2 }, () => expect.stringContaining('--join and the address of "n2"')));
  abort.abort();
  expect(await stateAfter(0)).toBe('stopped');
});

it('creates no cluster if the node stops during the wait', async () => {
  const { abort, stateAfter } = listening();
  abort.abort();
  expect(await stateAfter(0)).toBe('stopped');
});
