import type { Logger } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock, SimulatedDisk } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { DataDirectory } from '../../src/identity/data-directory.js';
import { knownIdentity, type SettleInit, settleIdentity } from '../../src/members/settle-identity.js';
import { handshakeOf } from '../../src/peers/handshake.js';
import type { Introduction } from '../../src/peers/identify.js';

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {} };
const fresh: SettleInit = {
  nodeId: 'n2',
  storageId: '2'.repeat(32),
  clusterName: 'shop',
  bootstrap: false,
  join: [],
  advertised: 'n2:1',
};
const clusterId = 'ab'.repeat(16);
const member: Introduction = {
  handshake: handshakeOf({ clusterId, nodeId: 'n1', storageId: '1'.repeat(32) }),
};
const newNode = (nodeId: string, values: Partial<Introduction> = {}): Introduction => ({
  handshake: handshakeOf({ clusterId: '', nodeId, storageId: '3'.repeat(32) }),
  address: `${nodeId}:1`,
  mayCreateCluster: false,
  ...values,
});

async function settled(
  init: Partial<SettleInit>,
  there: Record<string, Introduction> = {},
  {
    disk = new SimulatedDisk(),
    clock = new SimulatedClock(),
    abort = new AbortController(),
    logger = silent,
    waitForFormerPeers = async () => {},
  } = {},
) {
  const directory = await DataDirectory.open('/data', disk);
  const identify = (target: string) =>
    there[target] === undefined
      ? Promise.reject(new Error('the certificate is of another cluster'))
      : Promise.resolve(there[target]);
  const components = {
    identify,
    waitForFormerPeers,
    random: new SeededRandom('settle'),
    clock,
    logger,
    signal: abort.signal,
  };
  const whole = { ...fresh, ...init };
  try {
    return knownIdentity(directory, whole) ?? (await settleIdentity(directory, whole, components));
  } finally {
    await directory.close();
  }
}

/** Lets a node ask for this time, and returns the warnings that it logs. */
async function warningsOf(init: Partial<SettleInit>, there: Record<string, Introduction>, halfSeconds: number) {
  const [clock, abort] = [new SimulatedClock(), new AbortController()];
  const warnings: string[] = [];
  const logger = { ...silent, warn: (_: object, message: string) => void warnings.push(message) };
  const stopped = settled(init, there, { clock, abort, logger }).catch((error: Error) => error.message);
  for (let step = 0; step < halfSeconds; step += 1) {
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(500);
  }
  abort.abort(new Error('stopped'));
  expect(await stopped).toBe('stopped');
  return warnings;
}

describe('the identity of a data directory', () => {
  it('a new cluster gets random ids', async () => {
    const identity = await settled({ bootstrap: true, advertised: 'n2:1' });
    expect(identity).toMatchObject({ nodeId: 'n2', clusterName: 'shop', state: 'founding' });
    expect(identity.clusterId).toMatch(/^[0-9a-f]{32}$/);
    expect(identity.storageId).toMatch(/^[0-9a-f]{32}$/);
    expect(identity.storageId).not.toBe(identity.clusterId);
  });

  it('refuses a bootstrap if a member answers at the same address, and explains how to join', async () => {
    const disk = new SimulatedDisk();
    const refused = { code: 'bootstrap-refused', message: expect.stringContaining('--join a:1') };
    const alone = { bootstrap: true, advertised: 'a:1' };
    await expect(settled(alone, { 'a:1': member }, { disk })).rejects.toMatchObject(refused);
    // No file was written, so the directory can still join.
    expect((await settled({ join: ['a:1'] }, { 'a:1': member }, { disk })).clusterId).toBe(clusterId);
  });

  it('asks a node to join until it responds', async () => {
    const clock = new SimulatedClock();
    const there: Record<string, Introduction> = {};
    const joining = settled({ join: ['a:1', 'b:1'] }, there, { clock });
    const turns = async () => {
      for (let turn = 0; turn < 200; turn += 1) await Promise.resolve();
      await new Promise((resolve) => setImmediate(resolve));
    };
    await turns();
    there['b:1'] = member;
    for (let tries = 0; tries < 3; tries += 1) {
      clock.advance(500);
      await turns();
    }
    expect(await joining).toMatchObject({ clusterId, state: 'joining' });
  });

  it('refuses to join a cluster with a lower protocol number, and stays new', async () => {
    const disk = new SimulatedDisk();
    const older = { handshake: { ...member.handshake, protocolMin: 17, protocolMax: 18 } };
    const refused = { code: 'older-cluster', message: expect.stringContaining('"n1" runs with protocol number 17') };
    await expect(settled({ join: ['a:1'] }, { 'a:1': older }, { disk })).rejects.toMatchObject(refused);
    expect(await disk.files.list('/data')).not.toContain('IDENTITY');
  });

  it('says why it cannot join, and repeats it every ten seconds', async () => {
    const warnings = await warningsOf({ join: ['a:1', 'b:1'] }, { 'b:1': newNode('n3') }, 50);
    const why = 'a:1: the certificate is of another cluster; b:1: node "n3" has not joined a cluster itself';
    expect(new Set(warnings)).toEqual(new Set([`cannot join a cluster yet, trying again. ${why}`]));
    expect(warnings.length).toBe(3);
  });

  it('stops while it waits to join', async () => {
    const abort = new AbortController();
    const joining = settled({ join: ['a:1'] }, {}, { abort });
    abort.abort(new Error('stopped'));
    await expect(joining).rejects.toThrow('stopped');
  });

  it('explains the choice if neither is configured', async () => {
    const message = expect.stringMatching(/--bootstrap.*--join/);
    await expect(settled({})).rejects.toMatchObject({ code: 'no-cluster', message });
    const itself = { code: 'no-cluster', message: expect.stringContaining('--join names only this node, n2:1') };
    await expect(settled({ join: ['n2:1'] })).rejects.toMatchObject(itself);
  });

  it('a used directory needs neither, and refuses another node and another cluster', async () => {
    const disk = new SimulatedDisk();
    const first = await settled({ join: ['a:1'] }, { 'a:1': member }, { disk });
    expect(await settled({}, {}, { disk })).toEqual(first);
    expect(await settled({ bootstrap: true, join: ['a:1'] }, { 'a:1': member }, { disk })).toEqual(first);
    const other = settled({ nodeId: 'n3' }, {}, { disk });
    await expect(other).rejects.toMatchObject({ code: 'not-this-node', message: expect.stringMatching(/"n2".*"n3"/) });
    await expect(settled({ clusterName: 'bank' }, {}, { disk })).rejects.toMatchObject({ code: 'not-this-node' });
  });
});

describe('a new node with both --bootstrap and --join', () => {
  const both = { bootstrap: true, join: ['n1:1', 'n2:1', 'n3:1'] };

  it('joins a cluster that answers', async () => {
    const there = { 'n1:1': newNode('n1'), 'n3:1': member };
    expect(await settled(both, there)).toMatchObject({ clusterId, state: 'joining' });
  });

  it('creates a cluster when all others have answered that they belong to none', async () => {
    const there = { 'n1:1': newNode('n1'), 'n3:1': newNode('n3', { mayCreateCluster: true }) };
    expect(await settled(both, there)).toMatchObject({ state: 'founding' });
  });

  it('creates no cluster if a former peer that is not on the list expects it', async () => {
    const waitForFormerPeers = () => Promise.reject(new Error('n4 expects this node'));
    const there = { 'n1:1': newNode('n1'), 'n3:1': newNode('n3') };
    await expect(settled(both, there, { waitForFormerPeers })).rejects.toThrow('n4 expects this node');
  });

  it('creates a cluster at once if it is the only node on the list', async () => {
    expect(await settled({ ...both, join: ['n2:1'] })).toMatchObject({ state: 'founding' });
  });

  it.each([
    ['is silent', undefined, 'n3:1: the certificate is of another cluster'],
    ['has the name of another one', newNode('n1'), 'n3:1: node "n1" answers, which advertises n1:1. List it by that'],
    ['comes first', newNode('m', { address: 'n3:1', mayCreateCluster: true }), 'n3:1: node "m" has --bootstrap, too'],
  ])('creates none and names the node while one %s', async (_, n3, why) => {
    const there = { 'n1:1': newNode('n1'), ...(n3 && { 'n3:1': n3 }) };
    const warnings = await warningsOf(both, there, 20);
    expect(warnings[0]).toContain(`Creates one once these nodes have answered that they belong to none: ${why}`);
  });
});
