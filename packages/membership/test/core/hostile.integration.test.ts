import { Buffer } from 'node:buffer';
import { SeededRandom } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { ByteReader } from '../../src/core/bytes.js';
import { decodeExchange, encodeExchange } from '../../src/core/exchange.js';
import { type Effect, incarnationLeapMax } from '../../src/core/index.js';
import { decodePacket, type Message, readTagBytes } from '../../src/core/packet.js';
import { ProbeRing } from '../../src/core/probe.js';
import { decodeTags, encodeTags } from '../../src/core/tags.js';
import { addressOf, Rig } from './rig.js';

test('refutes a claim just below the leap limit without a leap of its own', () => {
  const rig = new Rig();
  rig.know('a');
  rig.hear('a', { kind: 'suspect', about: 'me', incarnation: incarnationLeapMax, from: 'a' });
  expect(rig.core.self.incarnation).toBe(0);
  rig.hear('a', { kind: 'suspect', about: 'me', incarnation: incarnationLeapMax - 1, from: 'a' });
  expect(rig.core.self.incarnation).toBe(incarnationLeapMax);
  rig.hear('a', { kind: 'failed', about: 'a', incarnation: 1 + incarnationLeapMax, from: 'b' });
  expect(rig.core.member('a')!.status).toBe('alive');
});

test("accepts a member's own, much higher incarnation by packet and by stream", () => {
  const far = 2 + incarnationLeapMax;
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('b', rig.alive('a', far));
  expect(rig.core.member('a')!.incarnation).toBe(1);
  rig.hearAt('a', far, rig.alive('a', far));
  expect(rig.core.member('a')!.incarnation).toBe(far);
  const states = [
    { name: 'b', status: 'alive', incarnation: far, address: addressOf('b'), tagBytes: new Uint8Array(0) },
  ] as const;
  rig.step({ kind: 'asked', id: 1, bytes: encodeExchange({ kind: 'push-pull', from: 'b', states }) });
  expect(rig.core.member('b')!.incarnation).toBe(far);
});

test('raises the incarnation about once per gossip interval when tags change constantly, and announces the last tags', () => {
  const rig = new Rig();
  rig.know('a');
  for (let offset = 0; offset < 1_000; offset++) {
    rig.step({ kind: 'set-tags', tags: { offset } });
    expect(rig.core.self.tags).toEqual({ offset });
    rig.pass(1);
  }
  expect(rig.core.self.incarnation).toBeLessThanOrEqual(1 + 1_000 / 200);
  rig.pass(400);
  const told = rig.takeSent().flatMap(({ message }) => (message.kind === 'alive' ? [message] : []));
  expect(Buffer.from(told.at(-1)!.tagBytes).readDoubleBE(8)).toBe(999);
});

test('setting tags while leaving does not revive the member', () => {
  const rig = new Rig();
  rig.know('a');
  rig.step({ kind: 'leave' });
  rig.takeSent();
  rig.step({ kind: 'set-tags', tags: { late: true } });
  rig.pass(500);
  expect(rig.takeSent().filter(({ message }) => message.kind === 'alive' && message.about === 'me')).toEqual([]);
});

test.each(['ping', 'indirect-ping'] as const)('answers neither of two %s in one packet', (kind) => {
  // Each answer could be as long as the whole packet, which amplified traffic.
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('a', { kind, seq: 1, target: 'b' }, { kind, seq: 2, target: 'b' });
  expect(rig.takeSent()).toEqual([]);
  expect(rig.core.counters.malformed).toBe(1);
});

test('keeps its tags when the buffer that they were read from is reused', () => {
  const bytes = Buffer.from([0, 2, 7, 8]);
  const read = readTagBytes(new ByteReader(bytes));
  bytes.fill(0);
  expect([...read]).toEqual([7, 8]);
});

test('a member that joins and leaves repeatedly does not delay the probes of others', () => {
  const ring = new ProbeRing(new SeededRandom(1), 4);
  const names = ['a', 'b', 'x'];
  // Never heard, so it is the most silent member.
  const heardMs = (name: string): number => (name === 'x' ? 0 : 5);
  const round: (string | undefined)[] = [];
  for (let turn = 0; turn < 3; turn++) {
    round.push(ring.next(() => names, heardMs));
    for (let times = 0; times < 10; times++) ring.add('x');
  }
  expect(new Set(round)).toEqual(new Set(names));
  for (let other = 0; other < 10; other++) ring.add(`y${other}`);
  expect(ring.size).toBe(4);
});

test('does not forget itself when it leaves while the tombstones are full', () => {
  const rig = new Rig({ tombstonesMax: 1, tombstoneMs: 60_000, leavePropagateMs: 200_000 });
  rig.know('a', 'b', 'c');
  rig.step({ kind: 'leave' });
  for (const about of ['a', 'b']) rig.hear('c', { kind: 'failed', about, incarnation: 1, from: 'c' });
  expect(rig.core.self.status).toBe('left');
  expect(rig.core.held.tombstones).toBe(1);
  rig.pass(130_000);
  expect(rig.core.self.status).toBe('left');
});

test('a member that left, returned and failed is reported as failed, not as left', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('b', { kind: 'left', about: 'a', incarnation: 1 });
  rig.hear('b', { kind: 'failed', about: 'a', incarnation: 1, from: 'b' });
  expect(rig.core.member('a')).toMatchObject({ status: 'left', incarnation: 1 });
  rig.hear('b', { kind: 'failed', about: 'a', incarnation: 2, from: 'b' });
  expect(rig.core.member('a')).toMatchObject({ status: 'failed', incarnation: 2 });
  expect(rig.kinds('a')).toEqual(['left', 'failed']);
});

test('asks a member that answers at a higher incarnation instead of declaring it failed', () => {
  // The member's answers had a higher incarnation, but their readers still declared it failed.
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('b', { kind: 'suspect', about: 'a', incarnation: 1, from: 'b' });
  for (let second = 0; second < 60; second++) {
    rig.hearAt('a', 2, { kind: 'ack', seq: 1 });
    rig.pass(1_000);
  }
  expect(rig.kinds('a')).toEqual(['suspected']);
  const ask = rig.asked.find(({ to }) => to.host === addressOf('a').host)!;
  const states = [
    { name: 'a', status: 'alive', incarnation: 2, address: addressOf('a'), tagBytes: new Uint8Array(0) },
  ] as const;
  rig.step({ kind: 'answered', id: ask.id, bytes: encodeExchange({ kind: 'push-pull', from: 'a', states }) });
  expect(rig.core.member('a')).toMatchObject({ status: 'alive', incarnation: 2 });
});

test('declares a member failed that contradicted a suspicion and then stays silent', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  // Not a whole number, as on a real clock.
  rig.pass(1_000 / 3);
  rig.hear('b', { kind: 'suspect', about: 'a', incarnation: 1, from: 'b' });
  rig.pass(0.1);
  rig.hearAt('a', 2, { kind: 'ack', seq: 1 });
  rig.pass(60_000);
  expect(rig.kinds('a')).toEqual(['suspected', 'failed']);
});

test('answers an already refuted claim with the current state', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('a', { kind: 'suspect', about: 'me', incarnation: 0, from: 'a' });
  rig.pass(20_000);
  rig.takeSent();
  rig.hear('b', { kind: 'suspect', about: 'me', incarnation: 0, from: 'b' });
  rig.pass(400);
  expect(rig.core.self.incarnation).toBe(1);
  expect(rig.takeSent().map(({ message }) => message)).toContainEqual(
    expect.objectContaining({ kind: 'alive', about: 'me', incarnation: 1 }),
  );
});

test('ever higher incarnations of a suspect create few timers', () => {
  const rig = new Rig();
  rig.know('a', 'b', 'c', 'd', 'e');
  let timers = 0;
  for (let incarnation = 1; incarnation < 500; incarnation++) {
    for (const from of ['b', 'c', 'd']) {
      for (const { kind, ...effect } of rig.hear(from, { kind: 'suspect', about: 'a', incarnation, from })) {
        if (kind === 'timer' && 'timer' in effect && effect.timer.kind === 'suspicion') timers += 1;
      }
    }
  }
  expect(timers).toBeLessThanOrEqual(3);
});

test('a join waits for a free request slot and then continues', () => {
  const rig = new Rig({ requestsMax: 1 });
  rig.know('a');
  rig.nextPing();
  rig.pass(500);
  const ask = rig.asked[0]!;
  rig.step({ kind: 'join', join: 1, addresses: [addressOf('z')] });
  expect(rig.asked.map(({ to }) => to)).toEqual([addressOf('a')]);
  rig.step({ kind: 'answered', id: ask.id, bytes: undefined });
  expect(rig.asked.map(({ to }) => to)).toContainEqual(addressOf('z'));
});

test('a nack arrives in time when the asking member has little time left', () => {
  const rig = new Rig({ probeIntervalMs: 5_000, probeTimeoutMs: 3_000 });
  rig.know('a', 'b');
  rig.hear('a', { kind: 'indirect-ping', seq: 9, target: 'b' });
  rig.takeSent();
  rig.pass(1_900);
  expect(rig.takeSent()).toContainEqual(expect.objectContaining({ to: 'a', message: { kind: 'nack', seq: 9 } }));
});

test('refuses a tag with half a surrogate pair, as the other members would', () => {
  const rig = new Rig();
  expect(() => rig.step({ kind: 'set-tags', tags: { half: '\ud800' } })).toThrow(/half a surrogate pair/);
  expect(() => new Rig({ probeIntervalMs: 2 ** 31 })).toThrow(/probeIntervalMs must be at most 2147483647/);
});

test('does not judge members by unread answers when a pause ends shortly before a probe', () => {
  // The timer is hardly late, but no answer was read for most of the time that helpers and the
  // stream had.
  const rig = new Rig();
  rig.know('a', 'b', 'c');
  const { to } = rig.nextPing();
  rig.pass(520);
  rig.stall(600);
  expect(rig.kinds(to)).toEqual([]);
  expect(rig.core.counters.stalls).toBe(1);
});

test('extends a suspicion that ends during a pause, whenever the pause began', () => {
  const stallMs = 3_000;
  for (let startMs = 1_000; ; startMs += 100) {
    const rig = new Rig();
    rig.know('a', 'b', 'c', 'd');
    rig.hear('b', { kind: 'suspect', about: 'a', incarnation: 1, from: 'b' });
    rig.pass(startMs);
    if (rig.kinds('a').includes('failed')) break;
    rig.stall(stallMs);
    rig.hear('a', rig.alive('a', 2));
    expect({ startMs, kinds: rig.kinds('a') }).toEqual({ startMs, kinds: ['suspected', 'updated'] });
  }
});

test('silence between two members is not a pause', () => {
  const rig = new Rig({ indirectChecks: 0 });
  rig.know('a');
  rig.pass(30_000);
  expect(rig.kinds('a')).toEqual(['suspected', 'failed']);
  expect(rig.core.counters.stalls).toBe(0);
});

test('a member without peers remembers addresses through a partition of days', () => {
  const rig = new Rig({ reconnectTimeoutMs: 600_000, tombstoneMs: 600_000 });
  const gone = { host: '10.0.9.9', port: 7946 };
  rig.know('a');
  rig.step({ kind: 'join', join: 1, addresses: [gone] });
  for (const { id } of rig.asked) rig.step({ kind: 'answered', id, bytes: undefined });
  rig.hear('a', { kind: 'failed', about: 'a', incarnation: 1, from: 'b' });
  for (let minute = 0; minute < 60; minute++) {
    rig.asked.length = 0;
    rig.pass(60_000);
    for (const { id } of rig.asked) rig.step({ kind: 'answered', id, bytes: undefined });
  }
  expect(rig.core.member('a')).toBeUndefined();
  expect(new Set(rig.asked.map(({ to }) => to.host))).toEqual(new Set([gone.host, addressOf('a').host]));
  expect(rig.core.contacts()).toHaveLength(2);
});

test('with live peers it forgets old addresses, except those that it was told to join', () => {
  const rig = new Rig({ reconnectTimeoutMs: 120_000, tombstoneMs: 120_000 });
  const seed = { host: '10.0.9.9', port: 7946 };
  rig.step({ kind: 'join', join: 1, addresses: [seed] });
  rig.know('a', 'b');
  rig.hear('a', { kind: 'failed', about: 'b', incarnation: 1, from: 'a' });
  for (let second = 0; second < 300; second++) {
    rig.hear('a', rig.alive('a', 2 + second));
    rig.pass(1_000);
  }
  expect(rig.core.contacts()).toEqual([addressOf('a'), seed]);
});

test.each(['suspect', 'failed'] as const)('resends the refutation when an old claim (%s) arrives', (kind) => {
  const rig = new Rig();
  rig.know('a', 'b', 'c', 'd');
  rig.hear('a', rig.alive('a', 2), { kind: 'left', about: 'd', incarnation: 1 });
  rig.pass(900);
  rig.takeSent();
  rig.hear('b', { kind, about: 'a', incarnation: 1, from: 'b' }, { kind, about: 'd', incarnation: 1, from: 'b' });
  rig.pass(400);
  const told = rig.takeSent().map(({ message }) => message);
  expect(told).toContainEqual(expect.objectContaining({ kind: 'alive', about: 'a', incarnation: 2 }));
  expect(told).toContainEqual({ kind: 'left', about: 'd', incarnation: 1 });
});

test('a relayed ping to a suspect contains the suspicion', () => {
  const rig = new Rig();
  rig.know('a', 'b', 'c');
  rig.hear('a', { kind: 'suspect', about: 'b', incarnation: 1, from: 'a' });
  rig.takeSent();
  rig.hear(
    'a',
    { kind: 'indirect-ping', seq: 9, target: 'b' },
    ...['x', 'y', 'z'].map((about) => ({ kind: 'left', about, incarnation: 0 }) as const),
  );
  const pings = rig
    .takeSent()
    .filter(({ to }) => to === 'b')
    .map(({ message }) => message.kind);
  expect(pings.slice(0, 2)).toEqual(['ping', 'suspect']);
});

test("the probe of a member's earlier life does not count after its restart", () => {
  const rig = new Rig();
  rig.know('a', 'b', 'c');
  const { to } = rig.nextPing();
  rig.pass(700);
  rig.hear('b' === to ? 'c' : 'b', rig.alive(to, 2));
  rig.pass(320);
  expect(rig.kinds(to)).toEqual([]);
  expect(rig.core.healthScore).toBe(0);
});

test.each([
  ['another address', addressOf('z'), new Uint8Array(0)],
  ['other tags', addressOf('a'), encodeTags({ rack: 7 })],
])('resolves a conflict when a member reports %s at the known incarnation', (_, address, tagBytes) => {
  // Two processes started from the same saved state. A member that heard of only one took the
  // other for known.
  const rig = new Rig();
  rig.know('a', 'b', 'c');
  for (const from of ['b', 'c']) rig.hear(from, { kind: 'alive', about: 'a', incarnation: 1, address, tagBytes });
  expect(rig.asked.map(({ to }) => to)).toEqual([address]);
  const a = new Rig({ name: 'a', address, incarnation: 1, tags: decodeTags(tagBytes)! });
  a.step({ kind: 'asked', id: 1, bytes: rig.asked[0]!.bytes });
  a.pass(200);
  expect(a.core.self).toMatchObject({ address, incarnation: 2 });
});

test('does not ask about a member whose state is already known', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('b', rig.alive('a', 1));
  rig.hear('b', { kind: 'left', about: 'a', incarnation: 1 });
  rig.hear('b', { ...rig.alive('a', 1), address: addressOf('z') } as Message);
  expect(rig.asked).toEqual([]);
});

test('a member that starts elsewhere finds the others that left, at their old addresses', () => {
  // They look for it at its old address, and no member knew where any other was.
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('a', { kind: 'left', about: 'b', incarnation: 1 });
  expect(rig.core.contacts()).toEqual([addressOf('a')]);
  rig.hear('a', { kind: 'left', about: 'a', incarnation: 1 });
  expect(rig.core.contacts()).toEqual([addressOf('a'), addressOf('b')]);
  rig.step({ kind: 'leave' });
  expect(rig.core.contacts()).toEqual([addressOf('a'), addressOf('b')]);
});

test('sends a suspicion once more before it declares a failure, in case it missed the refutation', () => {
  // With λ = 2, one member in eight misses a piece of news, and declared a member failed that all
  // others knew to be alive.
  const rig = new Rig();
  rig.know('a', 'b', 'c', 'd');
  rig.hear('b', { kind: 'suspect', about: 'a', incarnation: 1, from: 'b' });
  for (const from of ['c', 'd']) rig.hear(from, { kind: 'suspect', about: 'a', incarnation: 1, from });
  rig.pass(3_400);
  rig.takeSent();
  rig.pass(400);
  const calls = rig.takeSent().filter(({ message }) => message.kind === 'suspect' && message.about === 'a');
  expect(calls.map(({ to }) => to)).toContain('a');
  expect(calls.length).toBeGreaterThanOrEqual(3);
  // As long as a question, so that the answer has room for the refutation.
  expect(Math.min(...calls.map(({ bytes }) => bytes))).toBeGreaterThanOrEqual(320);
  rig.hear('c', rig.alive('a', 2));
  rig.pass(1_000);
  expect(rig.kinds('a')).toEqual(['suspected', 'updated']);
});

test('the last call does not delay the failure of a suspect', () => {
  const rig = new Rig();
  rig.know('a', 'b');
  rig.hear('b', { kind: 'suspect', about: 'a', incarnation: 1, from: 'b' });
  rig.pass(3_990);
  expect(rig.kinds('a')).toEqual(['suspected']);
  rig.pass(20);
  expect(rig.kinds('a')).toEqual(['suspected', 'failed']);
});

test.each([
  ['the full state', 'x', 'alive'],
  ['only the incarnation, if there is no room for more', 'x'.repeat(450), undefined],
])('answers a claim about itself at once with %s', (_, tag, kind) => {
  const rig = new Rig({ tags: { tag } });
  rig.know('a');
  rig.takeSent();
  const padding = ['x', 'y', 'z', 'w', 'v', 'u'].map((about) => ({ kind: 'left', about, incarnation: 0 }) as const);
  const effects = rig.hear('a', { kind: 'suspect', about: 'me', incarnation: 0, from: 'a' }, ...padding);
  const [answer] = effects.flatMap((effect) => (effect.kind === 'send' ? [decodePacket(effect.bytes)!] : []));
  expect(answer).toMatchObject({ to: 'a', incarnation: 1 });
  expect(answer!.messages[0]?.kind).toBe(kind);
});

test('a leave waits until one member confirms it over a stream, and tries another if that fails', () => {
  // Of nine members, one or two missed a leave when packets were lost. Behind a firewall that drops
  // all packets, all missed it.
  const rig = new Rig({ leavePropagateMs: 5_000 });
  rig.know('a', 'b', 'c');
  rig.step({ kind: 'leave' });
  const [first] = rig.asked.splice(0);
  const told = decodeExchange(first!.bytes, 10);
  expect(told?.kind === 'push-pull' && told.states.find(({ name }) => name === 'me')?.status).toBe('left');
  rig.pass(2_000);
  rig.step({ kind: 'answered', id: first!.id, bytes: undefined });
  rig.pass(300);
  const [second] = rig.asked.splice(0);
  expect(rig.isLeaveTold).toBe(false);
  const answer = encodeExchange({ kind: 'push-pull', from: 'b', states: [] });
  rig.step({ kind: 'answered', id: second!.id, bytes: answer });
  rig.pass(1_000);
  expect(rig.isLeaveTold).toBe(true);
});

test('members that come, are suspected and go leave no timers behind', () => {
  // Each suspect had its own timer for a minute, so a member with the key could create any number
  // of them.
  const rig = new Rig({ membersMax: 8, tombstonesMax: 8 });
  rig.know('a', 'b', 'c', 'd', 'e');
  let timers = 0;
  for (let at = 0; at < 2_000; at++) {
    const about = `x${at}`;
    const gone = { kind: 'suspect', about, incarnation: 1, from: 'a' } as const;
    const effects = rig.hear('a', { ...rig.alive('z', 1), about } as Message, gone, {
      kind: 'left',
      about,
      incarnation: 1,
    });
    timers += effects.filter((effect) => effect.kind === 'timer' && effect.timer.kind === 'suspicion').length;
    rig.pass(1);
  }
  expect(rig.kinds('x1999')).toEqual(['joined', 'suspected', 'left']);
  expect(timers).toBeLessThanOrEqual(10);
});

test('no derived interval is longer than the longest timer', () => {
  // Multiplied by the health score, or with more than 32 members, the interval ended the process.
  const longest = 2 ** 31 - 1;
  const rig = new Rig({
    probeIntervalMs: longest,
    probeTimeoutMs: longest - 1,
    pushPullIntervalMs: longest,
    gossipIntervalMs: longest,
    reconnectIntervalMs: longest,
  });
  const waits: number[] = [];
  const note = (effects: readonly Effect[]): void => {
    for (const effect of effects) {
      if (effect.kind === 'timer') waits.push(effect.delayMs);
      if (effect.kind === 'ask') waits.push(effect.timeoutMs);
    }
  };
  for (let at = 0; at < 70; at++) note(rig.hear('a', { ...rig.alive('z', 1), about: `x${at}` } as Message));
  note(rig.hear('a', { kind: 'suspect', about: 'x1', incarnation: 1, from: 'x2' }));
  const { seq } = rig.nextPing(longest / 50);
  note(rig.step({ kind: 'timer', timer: { kind: 'probe-end', seq, dueMs: rig.nowMs } }));
  note(rig.step({ kind: 'timer', timer: { kind: 'push-pull', dueMs: rig.nowMs } }));
  expect(rig.core.healthScore).toBeGreaterThan(0);
  expect(Math.max(...waits)).toBe(longest);
});
