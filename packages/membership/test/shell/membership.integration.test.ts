import { createSocket } from 'node:dgram';
import type { ByteStream } from '@commitlog/runtime';
import { nodeDatagrams, nodeStreams } from '@commitlog/runtime/node';
import { SimulatedDisk } from '@commitlog/simulation';
import { until } from '@commitlog/simulation/test/until.js';
import { expect, onTestFinished, test } from 'vitest';
import { hasLoopbackRange } from '../../../../scripts/test-setup/loopback.mjs';
import { profiles } from '../../src/core/index.js';
import { FileStore, Keyring, type Membership, type MembershipEvent } from '../../src/index.js';
import { alive, key, loopback, member, startMember } from './world.js';

test.each(['127.0.0.1', '::1'])(
  'three members on %s learn of each other, of changed tags and of a leave',
  async (host) => {
    const init = { bind: { host, port: 0 } };
    const a = await startMember('a', { init: { ...init, tags: { role: 'voter', port: 8400 } } });
    const events: MembershipEvent[] = [];
    const reading = (async () => {
      for await (const event of a.events()) events.push(event);
    })();
    const [b, c] = [await startMember('b', { init }), await startMember('c', { init })];
    expect(await b.join([a.self.address])).toBe(1);
    expect(await c.join([b.self.address])).toBe(1);
    await until('all members know each other', () => [a, b, c].every((each) => alive(each).join() === 'a,b,c'));
    expect(c.member('a')!.tags).toEqual({ role: 'voter', port: 8400 });
    c.setTags({ role: 'learner' });
    await until('a knows the new tags', () => a.member('c')!.tags.role === 'learner');
    await Promise.all([b.leave(), b.leave()]);
    await until('a and c know of the leave', () => [a, c].every((each) => each.member('b')!.status === 'left'));
    await a.stop();
    await reading;
    const told = events.map((event) => `${event.member.name} ${event.kind}`);
    expect(told).toEqual(['b joined', 'c joined', 'c updated', 'b left']);
  },
);

test('the others detect a member that stops without an announcement', async () => {
  const a = await startMember('a');
  const b = await startMember('b');
  await b.join([a.self.address]);
  await b.stop();
  await until('a considers b failed', () => a.member('b')!.status === 'failed');
});

test('members find each other after a full restart, one of them at a new address', async () => {
  const disks = new Map(['a', 'b', 'c'].map((name) => [name, new SimulatedDisk()]));
  const saving = async (name: string): Promise<Membership> => {
    const { files } = disks.get(name)!;
    await files.makeDirectory('/data');
    const components = { store: new FileStore({ directory: '/data' }, { files }) };
    return startMember(name, { init: { bind: { host: '127.0.0.1', port: ports.get(name) ?? 0 } }, components });
  };
  const ports = new Map<string, number>();
  const first = [await saving('a'), await saving('b'), await saving('c')];
  for (const each of first.slice(1)) await each.join([first[0]!.self.address]);
  await until('all members know each other', () => first.every((each) => alive(each).length === 3));
  for (const each of first) ports.set(each.self.name, each.self.address.port);
  const before = first.map((each) => each.self.incarnation);
  await Promise.all(first.map((each) => each.stop()));

  ports.delete('c');
  const second = await Promise.all(['a', 'b', 'c'].map(saving));
  const { port } = second[2]!.self.address;
  await until('all members know each other again', () =>
    second.every((each) => alive(each).length === 3 && each.member('c')!.address.port === port),
  );
  for (const [at, each] of second.entries()) expect(each.self.incarnation).toBeGreaterThan(before[at]!);
});

test('without a keyring it only accepts loopback addresses', async () => {
  const components = { keyring: undefined } as never;
  const wanted = (bind: object, advertise?: object) => () =>
    member('a', { init: { bind, advertise } as never, components });
  expect(wanted({ host: '10.0.0.1', port: 0 })).toThrow(/loopback addresses, got 10\.0\.0\.1:0 .*pass a keyring/);
  expect(wanted(loopback, { host: '10.0.0.1', port: 0 })).toThrow(/pass a keyring/);
  const [a, b] = [await startMember('a', { components }), await startMember('b', { components })];
  expect(a.isSealed).toBe(false);
  await b.join([a.self.address]);
  expect(alive(a)).toEqual(['a', 'b']);
});

test('cannot join another cluster or with another key, and names the addresses that it tried', async () => {
  const a = await startMember('a');
  const text = `127.0.0.1:${a.self.address.port}`;
  const strangers = [
    await startMember('b', { init: { cluster: 'another' } }),
    await startMember('c', { components: { keyring: new Keyring(new Uint8Array(32).fill(9)) } }),
  ];
  for (const stranger of strangers) {
    await expect(stranger.join([a.self.address])).rejects.toMatchObject({
      code: 'ERR_MEMBERSHIP_JOIN',
      message: expect.stringContaining(`no member answered at ${text}`),
    });
  }
  expect(alive(a)).toEqual(['a']);
  expect(a.counters.streamsRefused).toBe(2);
});

test('counts packets without the key and does not answer them', async () => {
  const a = await startMember('a');
  const answers: Uint8Array[] = [];
  const stranger = await nodeDatagrams.bind(loopback, (packet) => answers.push(packet));
  for (let at = 0; at < 50; at++) stranger.send(new Uint8Array(300).fill(at), a.self.address);
  await until('all packets have arrived', () => a.counters.foreign + a.counters.unauthenticated === 50);
  await stranger.close();
  expect(answers).toEqual([]);
});

test('requires an advertised address when it binds to all addresses', () => {
  expect(() => member('a', { init: { bind: { host: '0.0.0.0', port: 0 } } })).toThrow(/set advertise/);
  const bind = { host: '0.0.0.0', port: 0 };
  expect(() => member('a', { init: { bind, advertise: { host: '::1', port: 0 } } })).toThrow(/both be IPv4/);
});

test.runIf(hasLoopbackRange)('a member that moves to another address is reached there', async () => {
  const bind = { host: '0.0.0.0', port: 0 };
  const a = await startMember('a', { init: { bind, advertise: { host: '127.0.0.1', port: 0 } } });
  const b = await startMember('b', { init: { bind, advertise: { host: '127.0.0.1', port: 0 } } });
  await b.join([a.self.address]);
  a.setAddress({ host: '127.0.0.7', port: 0 });
  await until('b knows the new address', () => b.member('a')!.address.host === '127.0.0.7');
  const { probes } = b.counters;
  await until('b has probed a there', () => b.counters.probes > probes + 1);
  expect(b.member('a')!.status).toBe('alive');
  expect(() => a.setAddress({ host: '::1', port: 0 })).toThrow(/both be IPv4/);
});

test('tells others the advertised address', async () => {
  const bind = { host: '0.0.0.0', port: 0 };
  const a = await startMember('a', { init: { bind, advertise: { host: '127.0.0.1', port: 0 } } });
  expect(a.self.address.host).toBe('127.0.0.1');
  const b = await startMember('b');
  await b.join([a.self.address]);
  await until('b is probed and answers', () => a.counters.probes > 1 && a.counters.probesFailed === 0);
});

test('start reports a port in use, and stop is harmless', async () => {
  const taken = createSocket('udp4');
  await new Promise<void>((done) => taken.bind(0, '127.0.0.1', done));
  const a = member('a', { init: { bind: { host: '127.0.0.1', port: taken.address().port } } });
  await expect(a.start()).rejects.toThrow(/EADDRINUSE/);
  expect(() => a.members()).toThrow(/not running/);
  await a.stop();
  await new Promise<void>((done) => taken.close(() => done()));
});

test('refuses the saved state of another member', async () => {
  const { files } = new SimulatedDisk();
  await files.makeDirectory('/data');
  const store = new FileStore({ directory: '/data' }, { files });
  await store.save({ cluster: 'test', name: 'b', incarnation: 1, contacts: [] });
  await expect(member('a', { components: { store } }).start()).rejects.toThrow(/belongs to b in cluster test/);
  await expect(member('a', { components: { keyring: new Keyring(key), store } }).start()).rejects.toThrow(
    /use another file/,
  );
});

test('cancels an exchange with a silent peer when it stops', async () => {
  const accepted: ByteStream[] = [];
  const silent = await nodeStreams.listen(loopback, (stream) => void accepted.push(stream));
  onTestFinished(async () => {
    for (const stream of accepted) stream.destroy();
    await silent.close();
  });
  const a = await startMember('a', { init: { profile: { ...profiles.lan, streamTimeoutMs: 3_600_000 } } });
  a.join([silent.local]).catch(() => {});
  await until('the member has connected', () => accepted.length > 0);
  const incoming = accepted[0]!.incoming[Symbol.asyncIterator]();
  await incoming.next();
  await a.stop();
  // Ends only when the member has closed the connection.
  while (!(await incoming.next()).done);
});
