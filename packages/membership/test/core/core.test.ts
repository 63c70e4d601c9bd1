import { SeededRandom } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { decodeExchange, encodeExchange } from '../../src/core/exchange.js';
import {
  defaultSettings,
  exchangeBytesMax,
  incarnationLeapMax,
  incarnationMax,
  MembershipCore,
  payloadBytesMax,
} from '../../src/core/index.js';
import { addressOf, home, Rig } from './rig.js';

test('does not suspect a member that answers its pings', () => {
  const rig = new Rig();
  rig.know('a');
  for (let round = 0; round < 20; round++) rig.hear('a', { kind: 'ack', seq: rig.nextPing().seq });
  expect(rig.kinds()).toEqual([]);
  expect(rig.core.counters).toMatchObject({ probesFailed: 0, unexpected: 0 });
});

test('asks helpers and a stream about a silent member, then suspects it, then declares it failed', () => {
  const rig = new Rig();
  rig.know('a', 'b', 'c', 'd');
  const { to } = rig.nextPing();
  rig.pass(500);
  const helped = rig.takeSent().filter(({ message }) => message.kind === 'indirect-ping');
  expect(helped.map(({ message }) => message)).toEqual(helped.map(() => expect.objectContaining({ target: to })));
  expect(new Set(helped.map((each) => each.to)).size).toBe(3);
  expect(rig.asked.map((each) => each.to)).toEqual([addressOf(to)]);
  rig.pass(500);
  expect(rig.kinds(to)).toEqual(['suspected']);
  // The suspicion lasts α · 1 s after two confirmations.
  const confirm = (from: string): void => void rig.hear(from, { kind: 'suspect', about: to, incarnation: 1, from });
  for (const name of ['a', 'b', 'c', 'd']) if (name !== to) confirm(name);
  rig.pass(3_900);
  expect(rig.kinds(to)).toEqual(['suspected']);
  rig.pass(200);
  expect(rig.kinds(to)).toEqual(['suspected', 'failed']);
});

test('a stream proves that a member is alive when packets are lost', () => {
  const rig = new Rig();
  rig.know('a');
  rig.nextPing();
  rig.pass(500);
  rig.step({ kind: 'answered', id: rig.asked[0]!.id, bytes: encodeExchange({ kind: 'pong' }) });
  rig.pass(1_000);
  expect(rig.kinds('a')).toEqual([]);
  expect(rig.core.counters.probesSavedByStream).toBe(1);
});

test('refutes a claim about itself with a higher incarnation, and raises its health score', () => {
  const rig = new Rig();
  rig.know('a');
  rig.hear('a', { kind: 'suspect', about: 'me', incarnation: 0, from: 'a' });
  expect(rig.core.self).toMatchObject({ incarnation: 1, status: 'alive' });
  expect(rig.core.healthScore).toBe(1);
  rig.pass(200);
  expect(rig.takeSent().map(({ message }) => message)).toContainEqual(
    expect.objectContaining({ kind: 'alive', about: 'me', incarnation: 1 }),
  );
});

test('raises its incarnation at most once per gossip interval', () => {
  const rig = new Rig();
  rig.know('a');
  for (let at = 0; at < 1_000; at++) {
    rig.hear('a', { kind: 'suspect', about: 'me', incarnation: rig.core.self.incarnation, from: 'a' });
    rig.pass(1);
  }
  expect(rig.core.self.incarnation).toBeLessThanOrEqual(1 + 1_000 / 200);
  expect(rig.core.self.incarnation).toBeGreaterThan(2);
});

test('ignores a forged claim with the highest incarnation, on the victim and on others', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  for (const about of ['me', 'a']) {
    for (const incarnation of [incarnationMax, incarnationLeapMax + 2]) {
      rig.hear('b', { kind: 'suspect', about, incarnation, from: 'b' });
      rig.hear('b', { kind: 'failed', about, incarnation, from: 'b' });
      rig.hear('b', { kind: 'left', about, incarnation });
      rig.hear('b', { ...rig.alive(about, incarnation) });
    }
  }
  expect(rig.kinds()).toEqual([]);
  expect(rig.core.self.incarnation).toBe(0);
  expect(rig.core.member('a')!.incarnation).toBe(1);
  expect(rig.core.counters.leaps).toBe(16);
});

test("corrects an accepted forged incarnation by the member's own report", () => {
  const rig = new Rig();
  rig.know('b');
  rig.hear('b', rig.alive('a', incarnationMax), { kind: 'failed', about: 'a', incarnation: incarnationMax, from: 'b' });
  expect(rig.core.member('a')).toMatchObject({ status: 'failed', incarnation: incarnationMax });
  rig.hearAt('a', 3, { kind: 'ping', seq: 1 });
  expect(rig.core.member('a')).toMatchObject({ status: 'alive', incarnation: 3 });
});

test('refuses news about further members at the limit, from every source', () => {
  const rig = new Rig({ membersMax: 3 });
  rig.know('a', 'b');
  rig.hear('a', { kind: 'failed', about: 'b', incarnation: 1, from: 'a' }, rig.alive('c', 1));
  rig.hear('a', rig.alive('d', 1), rig.alive('b', 2));
  rig.hearAt('b', 1, { kind: 'ping', seq: 1 });
  expect(rig.core.held.members).toBe(3);
  expect(rig.core.counters.overflows).toBe(2);
});

test('tombstones keep late news from reviving a member, are limited, and expire', () => {
  const rig = new Rig({ tombstonesMax: 2, tombstoneMs: 120_000, reconnectTimeoutMs: 120_000 });
  rig.know('a', 'b', 'c', 'd');
  for (const about of ['a', 'b', 'c']) rig.hear('d', { kind: 'left', about, incarnation: 1 });
  expect(rig.core.held).toMatchObject({ members: 2, tombstones: 2 });
  rig.hear('d', rig.alive('c', 1), { kind: 'failed', about: 'c', incarnation: 1, from: 'd' });
  expect(rig.core.member('c')!.status).toBe('left');
  rig.hear('d', rig.alive('c', 2));
  expect(rig.core.member('c')!.status).toBe('alive');
  rig.pass(200_000);
  expect(rig.core.member('b')).toBeUndefined();
});

test('tells a suspect first, with the ping and with an ack (Lifeguard §IV-C)', () => {
  const rig = new Rig({ probeIntervalMs: 2_000 });
  rig.know('a');
  rig.hear('a', { kind: 'suspect', about: 'a', incarnation: 1, from: 'b' });
  rig.takeSent();
  rig.hear('a', { kind: 'ping', seq: 7 }, ...padding());
  const reply = rig.takeSent().map(({ message }) => message);
  expect(reply[0]).toEqual({ kind: 'ack', seq: 7 });
  expect(reply[1]).toMatchObject({ kind: 'suspect', about: 'a' });
  const ping = untilPing(rig);
  expect(ping[1]).toMatchObject({ kind: 'suspect', about: 'a' });
});

/** News without effect, to fill an answer. */
function padding() {
  return ['x', 'y', 'z'].map((about) => ({ kind: 'left', about, incarnation: 0 }) as const);
}

function untilPing(rig: Rig) {
  for (let tries = 0; tries < 200; tries++) {
    const sent = rig.takeSent().map(({ message }) => message);
    if (sent[0]?.kind === 'ping') return sent;
    rig.pass(20);
  }
  throw new Error('no ping was sent');
}

test('never answers with more bytes than it was asked in', () => {
  const rig = new Rig({ tags: { long: 'x'.repeat(400) } });
  rig.know('a', 'b');
  rig.takeSent();
  const [ping] = rig.hear('a', { kind: 'ping', seq: 1 });
  // Version, two names, incarnation, and the ping.
  const asked = 1 + 2 + 3 + 6 + 5;
  expect(ping).toMatchObject({ kind: 'send', to: addressOf('a') });
  expect(rig.takeSent().map(({ bytes }) => bytes)).toEqual([asked]);
});

test('pings a known member at its known address on request, and no other address', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  const effects = rig.hear('a', { kind: 'indirect-ping', seq: 9, target: 'b' });
  expect(effects).toContainEqual(expect.objectContaining({ kind: 'send', to: addressOf('b') }));
  const { seq } = rig
    .takeSent()
    .map(({ message }) => message)
    .find((each) => each.kind === 'ping')!;
  rig.hear('b', { kind: 'ack', seq });
  expect(rig.takeSent()).toMatchObject([{ to: 'a', message: { kind: 'ack', seq: 9 } }]);
  rig.hear('a', { kind: 'indirect-ping', seq: 10, target: 'missing' });
  expect(rig.takeSent()).toMatchObject([{ to: 'a', message: { kind: 'nack', seq: 10 } }]);
});

test("sends a nack before the asking member's timeout when the target is silent", () => {
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('a', { kind: 'indirect-ping', seq: 9, target: 'b' });
  rig.takeSent();
  rig.pass(400);
  expect(rig.takeSent()).toContainEqual(expect.objectContaining({ to: 'a', message: { kind: 'nack', seq: 9 } }));
});

test('nacks keep the health score low, silent helpers raise it (§IV-A)', () => {
  const score = (isNacked: boolean): number => {
    const rig = new Rig();
    rig.know('a', 'b', 'c', 'd');
    const { to, seq } = rig.nextPing();
    rig.pass(500);
    if (isNacked) for (const helper of ['a', 'b', 'c', 'd']) if (helper !== to) rig.hear(helper, { kind: 'nack', seq });
    rig.pass(500);
    return rig.core.healthScore;
  };
  expect(score(true)).toBe(0);
  expect(score(false)).toBe(3);
});

test('after a pause of the process it probes again before it suspects, and waits before it declares a failure', () => {
  const rig = new Rig();
  rig.know('a', 'b', 'c');
  const { to } = rig.nextPing();
  rig.stall(5_000);
  expect(rig.kinds(to)).toEqual([]);
  rig.hear('b', { kind: 'suspect', about: 'a', incarnation: 1, from: 'b' });
  rig.events.length = 0;
  rig.stall(100_000);
  expect(rig.kinds('a')).toEqual([]);
  rig.hear('a', rig.alive('a', 2));
  rig.pass(600);
  expect(rig.kinds('a')).toEqual(['updated']);
});

test('announces a leave at once, refutes nothing afterwards, and finishes soon', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  rig.step({ kind: 'leave' });
  expect(rig.takeSent().map(({ message }) => message)).toContainEqual({ kind: 'left', about: 'me', incarnation: 0 });
  rig.hear('a', { kind: 'failed', about: 'me', incarnation: 0, from: 'a' });
  expect(rig.core.self).toMatchObject({ status: 'left', incarnation: 0 });
});

test('answers a push-pull with all state, and suspects members that the other declared failed', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  const states = [
    { name: 'a', status: 'alive', incarnation: 1, address: addressOf('a'), tagBytes: new Uint8Array(0) },
    { name: 'b', status: 'failed', incarnation: 1, address: addressOf('b'), tagBytes: new Uint8Array(0) },
    { name: 'x', status: 'failed', incarnation: 1, address: addressOf('x'), tagBytes: new Uint8Array(0) },
    { name: 'c', status: 'alive', incarnation: 4, address: addressOf('c'), tagBytes: new Uint8Array(0) },
  ] as const;
  const effects = rig.step({ kind: 'asked', id: 5, bytes: encodeExchange({ kind: 'push-pull', from: 'a', states }) });
  const answer = effects.find((effect) => effect.kind === 'respond');
  const told = decodeExchange(answer!.bytes, 10);
  expect(told).toMatchObject({ kind: 'push-pull', from: 'me' });
  expect(told?.kind === 'push-pull' && told.states.map(({ name }) => name).sort()).toEqual(['a', 'b', 'me']);
  expect(rig.events.map(({ kind, member }) => `${member.name} ${kind}`)).toEqual(['b suspected', 'c joined']);
});

test('introduces itself in each probe, long after its join was news', () => {
  const rig = new Rig();
  rig.know('a');
  for (let probes = 0; probes < 20; probes++) rig.hear('a', { kind: 'ack', seq: rig.nextPing().seq });
  rig.pass(1_000);
  expect(rig.takeSent().map(({ message }) => message)).toMatchObject([
    { kind: 'ping' },
    { kind: 'alive', about: 'me', address: home },
  ]);
});

test('announces changed tags with a higher incarnation', () => {
  const rig = new Rig();
  rig.know('a');
  rig.step({ kind: 'set-tags', tags: { role: 'voter', rack: 7, isFast: true } });
  expect(rig.core.self).toMatchObject({ incarnation: 1, tags: { role: 'voter', rack: 7, isFast: true } });
  rig.pass(300);
  expect(rig.takeSent().some(({ message }) => message.kind === 'alive' && message.about === 'me')).toBe(true);
});

test('tells others its new address with a higher incarnation', () => {
  const rig = new Rig();
  rig.know('a');
  const address = { host: '10.9.9.9', port: 7946 };
  rig.step({ kind: 'set-address', address });
  expect(rig.core.self).toMatchObject({ incarnation: 1, address });
  rig.pass(300);
  const told = rig.takeSent().map(({ message }) => message);
  expect(told).toContainEqual(expect.objectContaining({ kind: 'alive', about: 'me', incarnation: 1, address }));
});

test('counts invalid and misaddressed packets and ignores them', () => {
  const rig = new Rig();
  rig.know('a');
  rig.step({ kind: 'packet', from: home, bytes: new Uint8Array(payloadBytesMax + 1) });
  rig.step({ kind: 'packet', from: home, bytes: Uint8Array.of(1, 1) });
  rig.step({ kind: 'asked', id: 1, bytes: Uint8Array.of(1, 1, 1) });
  rig.hear('me', { kind: 'ping', seq: 1 });
  expect(rig.core.counters).toMatchObject({ malformed: 3, misaddressed: 1 });
  expect(rig.takeSent()).toEqual([]);
});

test('one exchange has room for the maximum number of members and tombstones', () => {
  const text = 'n'.repeat(64);
  const state = {
    name: text,
    status: 'alive',
    incarnation: 1,
    address: { host: 'fd00::1', port: 1 },
    tagBytes: new Uint8Array(512),
  } as const;
  const bytes = encodeExchange({ kind: 'push-pull', from: text, states: Array.from({ length: 50 }, () => state) });
  expect(bytes.length).toBeLessThanOrEqual(exchangeBytesMax(50));
  expect(decodeExchange(bytes, 50)).toBeDefined();
  expect(decodeExchange(bytes, 49)).toBeUndefined();
});

test.each([
  [{ name: 'a b' }, /name must be 1 to 64/],
  [{ address: { host: 'example.org', port: 1 } }, /address must have an IP address/],
  [{ probeTimeoutMs: 1_000 }, /probeTimeoutMs must be below probeIntervalMs/],
  [{ gossipNodes: 0 }, /gossipNodes must be a number above 0, got 0/],
  [{ indirectChecks: 1.5 }, /indirectChecks must be a whole number, got 1.5/],
  [{ membersMax: 5_000 }, /membersMax must be at most 4096, got 5000/],
  [{ incarnation: 2 ** 50 }, /incarnation must be at most/],
  [{ tags: { long: 'x'.repeat(513) } }, /too long for any tag/],
])('refuses the setting %o and names it', (wrong, message) => {
  const make = (): MembershipCore =>
    new MembershipCore({ ...defaultSettings, name: 'me', address: home, ...wrong }, { random: new SeededRandom(1) });
  expect(make).toThrow(message);
});
