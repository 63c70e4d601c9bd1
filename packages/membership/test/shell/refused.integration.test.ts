import { SimulatedDisk } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { incarnationMax, MembershipError } from '../../src/core/index.js';
import { FileStore } from '../../src/index.js';
import { loopback, member, startMember } from './world.js';

test('a stopped member cannot start again', async () => {
  // start() resolved, but nothing ran.
  const a = await startMember('a');
  await a.stop();
  await expect(a.start()).rejects.toMatchObject({ code: 'ERR_MEMBERSHIP_STOPPED' });
});

test.each([
  { host: '', port: 1 },
  { host: '127.0.0.1', port: 0 },
  { host: '127.0.0.1', port: 65_536 },
  { host: '127.0.0.1', port: 1.5 },
])('refuses to join %o and says why', async (address) => {
  const a = await startMember('a');
  await expect(a.join([address])).rejects.toThrow(/a host and a port from 1 to 65535, got/);
});

test('a member that was not started cannot join', async () => {
  await expect(member('a').join([{ ...loopback, port: 1 }])).rejects.toMatchObject({ code: 'ERR_MEMBERSHIP_STOPPED' });
});

test.each([
  [{ name: undefined }, /name must be 1 to 64/],
  [{ cluster: undefined }, /cluster must have 1 to 255 characters, got undefined/],
  [{ cluster: 5 }, /cluster must have 1 to 255 characters, got 5/],
  [{ bind: undefined }, /bind must have an IP address as host, and a port from 0 to 65535, got undefined/],
  [{ bind: { host: 'localhost', port: 0 } }, /bind must have an IP address as host/],
  [{ bind: { host: '127.0.0.1', port: '7946' } }, /bind must have .* a port from 0 to 65535, got .*"7946"/],
  [{ advertise: { host: '127.0.0.1', port: -1 } }, /advertise must have .* a port from 0 to 65535/],
  [{ bind: { host: '0.0.0.0', port: 0 }, advertise: { host: '0.0.0.0', port: 0 } }, /a wildcard/],
  [{ profile: 'lann' }, /profile must be local, lan, wan, or one of your own, got lann/],
  [{ profile: null }, /profile must be local, lan, wan, or one of your own, got null/],
  [{ probeIntervalMs: '1000' }, /probeIntervalMs must be a number, got 1000/],
  [{ probeIntervalMs: null }, /probeIntervalMs must be a number, got null/],
  [{ probeIntervallMs: 1_000 }, /probeIntervallMs must be left out, as there is no such setting/],
  [{ isLifeguardOn: 'no' }, /isLifeguardOn must be a boolean, got no/],
  [{ tags: null }, /expected an object of strings, numbers and booleans, got null/],
  [{ tags: ['a'] }, /expected an object of strings, numbers and booleans, got \["a"\]/],
])('refuses %o before it binds a socket, and says why', (wrong, message) => {
  // Some of these settings were accepted and ended the process later.
  const make = (): unknown => member('a', { init: wrong as never });
  expect(make).toThrow(message);
  expect(make).toThrow(MembershipError);
});

test('refuses a plain key in place of a keyring', () => {
  const components = { keyring: new Uint8Array(32) } as never;
  expect(() => member('a', { components })).toThrow(/keyring must be a Keyring: pass new Keyring\(key\)/);
});

test('uses the defaults for undefined settings', async () => {
  const a = await startMember('a', { init: { probeIntervalMs: undefined, tags: undefined } as never });
  expect(a.self.tags).toEqual({});
});

test.each([undefined, '127.0.0.1:7946', [{ host: 'x'.repeat(300), port: 1 }]])(
  'refuses to join %o without trying any address',
  async (addresses) => {
    const a = await startMember('a');
    await expect(a.join(addresses as never)).rejects.toMatchObject({
      code: 'ERR_MEMBERSHIP_JOIN',
      message: expect.not.stringMatching(/no member answered|x{200}/),
    });
  },
);

test('start refuses a saved incarnation with none above it, before it binds a socket', async () => {
  const { files } = new SimulatedDisk();
  await files.makeDirectory('/data');
  const store = new FileStore({ directory: '/data' }, { files });
  await store.save({ cluster: 'test', name: 'a', incarnation: incarnationMax, contacts: [] });
  const first = await startMember('a');
  const { port } = first.self.address;
  await first.stop();
  const init = { bind: { ...loopback, port } };
  await expect(member('a', { init, components: { store } }).start()).rejects.toThrow(/is damaged: remove it/);
  await startMember('a', { init });
});
