import { setImmediate } from 'node:timers/promises';
import { type ApiError, ApiServer, ServerCredentials } from '@commitlog/api';
import { type Envelope, memberId } from '@commitlog/raft';
import { transportConformance } from '@commitlog/raft/conformance';
import { describe, expect, it, onTestFinished, test, vi } from 'vitest';
import { FrameDecoder } from '../../src/peers/frame-decoder.js';
import { frameOfHandshake } from '../../src/peers/raft-stream.js';
import { handshakeOf, heartbeat, Node, relayTo } from './nodes.js';

/** Timeout for conditions on real sockets. */
const patience = { timeout: 120_000 };

describe('the transport', () => {
  let nodes: Node[] = [];
  const suite = transportConformance({
    pair: async () => {
      const [a, b] = await pair();
      nodes = [a, b];
      return {
        a,
        b,
        close: async () => {
          await Promise.all([a.stop(), b.stop()]);
        },
      };
    },
    settle: async () => {
      const [a, b] = nodes as [Node, Node];
      await Promise.all([a.flush(b), b.flush(a)]);
    },
  });
  test.each(suite)('$name', ({ run }) => run());
});

describe('a link to a peer', () => {
  it('delivers packets again after the peer has restarted at another address', async () => {
    const { addresses, a, b } = await started();
    await a.flush(b);
    await b.stop();
    const again = await Node.start('b', addresses);
    onTestFinished(() => again.stop());
    const got = heardBy(again);
    await vi.waitFor(() => {
      a.send('b', 'control', [heartbeat('a', 'b', 1)]);
      expect(got).not.toEqual([]);
    }, patience);
  });

  it('sends a single packet at once, and those of busy turns together', async () => {
    const { a, b } = await started();
    await a.flush(b);
    const got: number[][] = [];
    b.listen((packet) => got.push(packet.map(({ message }) => message.id)));
    for (const turn of [
      [1, 2, 3],
      [4, 5],
    ]) {
      await setImmediate();
      for (const id of turn) a.send('b', 'bulk', [heartbeat('a', 'b', id)]);
    }
    await a.flush(b);
    expect(got).toEqual([[1], [2, 3], [4, 5]]);
  });

  it('delivers the heartbeats of a node', async () => {
    const { a, b } = await started();
    const sent = { start: 2 ** 52, round: 1, heardStart: 0, heardRound: 7, left: ['orders é'], isAnswer: true };
    await vi.waitFor(() => {
      a.transport.sendHeartbeat('b', sent);
      expect(b.heard).toContainEqual(['a', sent]);
    }, patience);
  });

  it('reports a peer once all connections from and to it have closed', async () => {
    const { a, b } = await started();
    await Promise.all([a.flush(b), b.flush(a)]);
    b.transport.close();
    await a.flush(b);
    expect(a.lost).toEqual([]);
    await b.stop();
    await vi.waitFor(() => expect(a.lost).toEqual(['b']), patience);
  });

  it('connects again, and reports no peer, when all connections are reset', async () => {
    const { addresses, a, b } = await started();
    const relays = await Promise.all([a, b].map(relayTo));
    onTestFinished(async () => {
      await Promise.all(relays.map((relay) => relay.stop()));
    });
    for (const [at, { name }] of [a, b].entries()) addresses.set(name, relays[at]!.address);
    await Promise.all([a.flush(b), b.flush(a)]);
    const got = heardBy(b);
    for (const relay of relays) relay.reset();
    await vi.waitFor(() => expect(a.broken.length + b.broken.length).toBe(4), patience);
    await vi.waitFor(() => {
      a.send('b', 'control', [heartbeat('a', 'b', 1)]);
      expect(got).not.toEqual([]);
    }, patience);
    expect([...a.lost, ...b.lost]).toEqual([]);
  });

  it('replaces silent connections as soon as their peer has restarted', async () => {
    const { addresses, a, b, relay } = await relayed();
    relay.silence();
    await beat(await anotherProcess('b', addresses), a, 2);
    await expectDeliveryWithoutTimeout(a, b);
  });

  it('replaces connections whose peer lost power before its first heartbeat', async () => {
    const { addresses, a, b, relay } = await behindRelay();
    await a.flush(b);
    relay.silence();
    a.nowMs = 1000;
    await beat(await anotherProcess('b', addresses), a, 2);
    await expectDeliveryWithoutTimeout(a, b);
  });

  it('replaces connections whose peer lost power during their handshake', async () => {
    const { addresses, a, b, relay } = await behindRelay();
    relay.stall(2);
    a.transport.connect('b');
    await vi.waitFor(() => expect(relay.accepted()).toBe(2), patience);
    a.nowMs = 1000;
    await beat(await anotherProcess('b', addresses), a, 2);
    await expectDeliveryWithoutTimeout(a, b);
  });

  it('keeps connections that were opened just before the first heartbeat', async () => {
    const { a, b, relay } = await behindRelay();
    await a.flush(b);
    a.nowMs = 999;
    await beat(b, a, 1);
    await a.flush(b);
    expect(relay.accepted()).toBe(2);
  });

  it('replaces slow connections only once for each process of the peer', async () => {
    const { addresses, a, b, relay } = await behindRelay();
    relay.stall(4);
    a.transport.connect('b');
    await vi.waitFor(() => expect(relay.accepted()).toBe(2), patience);
    a.nowMs = 1000;
    await beat(b, a, 1);
    await vi.waitFor(() => expect(relay.accepted()).toBe(4), patience);
    a.nowMs = 2000;
    // The same start id on a new stream.
    const again = await anotherProcess('b', addresses);
    await beat(again, a, 1);
    await again.flush(a);
    expect(relay.accepted()).toBe(4);
  });

  it('does not keep reconnecting while two processes use the name of a peer', async () => {
    const { addresses, a, b, relay } = await relayed();
    const twin = await anotherProcess('b', addresses);
    for (let round = 0; round < 3; round += 1) {
      await beat(twin, a, 2);
      await a.flush(b);
      await beat(b, a, 1);
    }
    expect(relay.accepted()).toBe(4);
  });

  it('sends nothing to another node at its address, and reports why', async () => {
    const { addresses, a, b } = await started();
    addresses.set('c', b.address);
    const got = heardBy(b);
    a.send('c', 'control', [heartbeat('a', 'c', 1)]);
    await vi.waitFor(
      () => expect(a.broken).toMatchObject([{ node: 'c', lane: 'control', error: { code: 'WRONG_NODE' } }]),
      patience,
    );
    expect(got).toEqual([]);
  });

  it('refuses a node of another cluster', async () => {
    const { addresses, b } = await started();
    const stranger = await Node.start('s', addresses, { self: handshakeOf('s', 'c2') });
    onTestFinished(() => stranger.stop());
    const got = heardBy(b);
    stranger.send('b', 'bulk', [heartbeat('s', 'b', 1)]);
    await vi.waitFor(() => expect(stranger.broken).toMatchObject([{ error: { code: 'WRONG_CLUSTER' } }]), patience);
    expect(got).toEqual([]);
  });

  it("ends the stream of a node that sends in another node's name, and drops its messages", async () => {
    const { a, b } = await started();
    const got = heardBy(b);
    a.send('b', 'control', [heartbeat('c', 'b', 1)]);
    await vi.waitFor(() => expect(a.broken).toMatchObject([{ error: { code: 'PERMISSION_DENIED' } }]), patience);
    expect(got).toEqual([]);
    expect((a.broken[0]!.error as ApiError).message).toMatch(/expected its own name/);
  });

  it('connects each lane once in advance, however often it is asked to', async () => {
    const { addresses, a } = await started();
    const peer = await slowPeer();
    peer.answer();
    addresses.set('d', peer.address);
    for (let times = 0; times < 10; times += 1) a.transport.connect('d');
    await vi.waitFor(() => expect(peer.greeted).toBe(2), patience);
    a.send('d', 'bulk', [append('a', 'd', 1, new Uint8Array(1))]);
    await vi.waitFor(() => expect(peer.lastId).toBe(1), patience);
    expect(peer.greeted).toBe(2);
  });

  it('limits the waiting packets for a slow peer, and drops the rest', async () => {
    const { addresses, a } = await started();
    const slow = await slowPeer();
    addresses.set('d', slow.address);
    const data = new Uint8Array(2 ** 20);
    for (let id = 1; id <= 100; id += 1) a.send('d', 'bulk', [append('a', 'd', id, data)]);
    slow.answer();
    await vi.waitFor(() => expect(slow.packets).toBeGreaterThan(10), patience);
    a.send('d', 'bulk', [heartbeat('a', 'd', 101)]);
    await vi.waitFor(() => expect(slow.lastId).toBe(101), patience);
    expect(slow.packets).toBeLessThan(20);
  });
});

it('names the group again on a new connection, before it sends packed frames', async () => {
  const { a, b, relay } = await relayed();
  const got = heardBy(b);
  const sent = [1, 2, 3, 4].map((id) => append('a', 'b', id, Buffer.from(`entry ${id}`)));
  const deliver = async (envelope: Envelope): Promise<void> => {
    a.send('b', 'bulk', [envelope]);
    await vi.waitFor(() => expect(got.at(-1)).toEqual(envelope), patience);
  };
  for (const envelope of sent.slice(0, 2)) await deliver(envelope);
  relay.reset();
  await vi.waitFor(() => expect(a.broken.map(({ lane }) => lane)).toContain('bulk'), patience);
  a.nowMs = 1000;
  for (const envelope of sent.slice(2)) await deliver(envelope);
  expect(got).toEqual(sent);
});

async function pair(): Promise<[Node, Node]> {
  const addresses = new Map<string, string>();
  return [await Node.start('a', addresses), await Node.start('b', addresses)];
}

async function started(): Promise<{ addresses: Map<string, string>; a: Node; b: Node }> {
  const addresses = new Map<string, string>();
  const [a, b] = [await Node.start('a', addresses), await Node.start('b', addresses)];
  onTestFinished(async () => {
    await Promise.all([a.stop(), b.stop()]);
  });
  return { addresses, a, b };
}

/** Node `a` reaches `b` through a relay. Its clock stands at 0. */
async function behindRelay() {
  const { addresses, a, b } = await started();
  const relay = await relayTo(b);
  onTestFinished(() => relay.stop());
  addresses.set('b', relay.address);
  a.nowMs = 0;
  return { addresses, a, b, relay };
}

/** As `behindRelay`, but `a` is connected and has heard a heartbeat with the start id 1. */
async function relayed() {
  const nodes = await behindRelay();
  await nodes.a.flush(nodes.b);
  await beat(nodes.b, nodes.a, 1);
  return nodes;
}

/** Both lanes deliver packets, and no connection has waited for its timeout. */
async function expectDeliveryWithoutTimeout(from: Node, to: Node): Promise<void> {
  const got = heardBy(to);
  await vi.waitFor(() => {
    from.send(to.name, 'control', [heartbeat(from.name, to.name, 1)]);
    from.send(to.name, 'bulk', [heartbeat(from.name, to.name, 2)]);
    const lanes = new Set(got.map(({ message }) => message.id)).size;
    expect(lanes === 2 || from.broken.length > 0).toBe(true);
  }, patience);
  expect([...from.broken, ...from.lost]).toEqual([]);
}

/** Starts a second sender with the name of a node. The address of that node stays the same. */
async function anotherProcess(name: string, addresses: Map<string, string>): Promise<Node> {
  const node = await Node.start(name, new Map(addresses));
  onTestFinished(() => node.stop());
  return node;
}

/** Resolves when a heartbeat with this start id has arrived. */
async function beat(from: Node, to: Node, start: number): Promise<void> {
  await from.flush(to);
  from.transport.sendHeartbeat(to.name, { start, round: 1, heardStart: 0, heardRound: 0, left: [], isAnswer: false });
  await from.flush(to);
}

function heardBy(node: Node): Envelope[] {
  const got: Envelope[] = [];
  node.listen((packet) => void got.push(...packet));
  return got;
}

function append(from: string, to: string, id: number, data: Uint8Array): Envelope {
  const header = { id, from: memberId(from, '1'), to: memberId(to, '1'), term: 1 };
  const entries = [{ index: id, term: 1, type: 'data' as const, data }];
  return { group: 'g', message: { kind: 'append', ...header, prevIndex: id - 1, prevTerm: 1, entries, commit: 0 } };
}

/** Node `d`, which responds to a handshake when the test allows it, and then counts packets. */
async function slowPeer() {
  const seen = { packets: 0, lastId: 0, greeted: 0 };
  let answer = (): void => {};
  const told = new Promise<void>((resolve) => {
    answer = resolve;
  });
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: () => {} },
  );
  server.serveFrames(async (frames) => {
    let isGreeted = false;
    const decoder = new FrameDecoder('a');
    await frames.receive((frame) => {
      if (isGreeted) {
        seen.packets += 1;
        seen.lastId = (decoder.decode(frame) as Envelope[])[0]!.message.id;
        return;
      }
      isGreeted = true;
      seen.greeted += 1;
      void told.then(() => frames.send(frameOfHandshake({ ...handshakeOf('d'), toNodeId: 'a' })));
    });
  });
  await server.start();
  onTestFinished(() => server.stop(0));
  return Object.assign(seen, { address: `127.0.0.1:${server.port}`, answer: () => answer() });
}
