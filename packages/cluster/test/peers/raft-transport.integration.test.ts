import { setImmediate } from 'node:timers/promises';
import { type ApiError, ApiServer, ServerCredentials } from '@commitlog/api';
import { protocolNumbers, raftV1 } from '@commitlog/api/peer';
import { type Envelope, memberId } from '@commitlog/raft';
import { transportConformance } from '@commitlog/raft/conformance';
import { describe, expect, it, onTestFinished, test, vi } from 'vitest';
import { FrameDecoder } from '../../src/peers/frame-decoder.js';
import { isPacked } from '../../src/peers/packed-frames.js';
import { frameOfHandshake } from '../../src/peers/raft-stream.js';
import { handshakeOf, heartbeat, Node, relayTo } from './nodes.js';

/** Timeout for conditions on real sockets. */
const patience = { timeout: 120_000 };

const kinds = [
  { kind: 'gRPC', isFramed: false },
  { kind: 'frames', isFramed: true },
];

describe.each(kinds)('the transport over $kind', ({ isFramed }) => {
  let nodes: Node[] = [];
  const suite = transportConformance({
    pair: async () => {
      const [a, b] = await pair(isFramed);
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

describe.each(kinds)('a link to a peer over $kind', ({ isFramed }) => {
  it('delivers packets again after the peer has restarted at another address', async () => {
    const { addresses, a, b } = await started(isFramed);
    await a.flush(b);
    await b.stop();
    const again = await Node.start('b', addresses, { isFramed });
    onTestFinished(() => again.stop());
    const got = heardBy(again);
    await vi.waitFor(() => {
      a.send('b', 'control', [heartbeat('a', 'b', 1)]);
      expect(got).not.toEqual([]);
    }, patience);
  });

  it('sends a single packet at once, and those of busy turns together', async () => {
    const { a, b } = await started(isFramed);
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
    const { a, b } = await started(isFramed);
    const sent = { start: 2 ** 52, round: 1, heardStart: 0, heardRound: 7, left: ['orders é'], isAnswer: true };
    await vi.waitFor(() => {
      a.transport.sendHeartbeat('b', sent);
      expect(b.heard).toContainEqual(['a', sent]);
    }, patience);
  });

  it('reports a peer once all connections from and to it have closed', async () => {
    const { a, b } = await started(isFramed);
    await Promise.all([a.flush(b), b.flush(a)]);
    b.transport.close();
    await a.flush(b);
    expect(a.lost).toEqual([]);
    await b.stop();
    await vi.waitFor(() => expect(a.lost).toEqual(['b']), patience);
  });

  it('connects again, and reports no peer, when all connections are reset', async () => {
    const { addresses, a, b } = await started(isFramed);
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
    const { addresses, a, b, relay } = await relayed(isFramed);
    relay.silence();
    await beat(await anotherProcess('b', addresses, isFramed), a, 2);
    await expectDeliveryWithoutTimeout(a, b);
  });

  it('replaces connections whose peer lost power before its first heartbeat', async () => {
    const { addresses, a, b, relay } = await behindRelay(isFramed);
    await a.flush(b);
    relay.silence();
    a.nowMs = 1000;
    await beat(await anotherProcess('b', addresses, isFramed), a, 2);
    await expectDeliveryWithoutTimeout(a, b);
  });

  it('replaces connections whose peer lost power during their handshake', async () => {
    const { addresses, a, b, relay } = await behindRelay(isFramed);
    relay.stall(2);
    a.transport.connect('b');
    await vi.waitFor(() => expect(relay.accepted()).toBe(2), patience);
    a.nowMs = 1000;
    await beat(await anotherProcess('b', addresses, isFramed), a, 2);
    await expectDeliveryWithoutTimeout(a, b);
  });

  it('keeps connections that were opened just before the first heartbeat', async () => {
    const { a, b, relay } = await behindRelay(isFramed);
    await a.flush(b);
    a.nowMs = 999;
    await beat(b, a, 1);
    await a.flush(b);
    expect(relay.accepted()).toBe(2);
  });

  it('replaces slow connections only once for each process of the peer', async () => {
    const { addresses, a, b, relay } = await behindRelay(isFramed);
    relay.stall(4);
    a.transport.connect('b');
    await vi.waitFor(() => expect(relay.accepted()).toBe(2), patience);
    a.nowMs = 1000;
    await beat(b, a, 1);
    await vi.waitFor(() => expect(relay.accepted()).toBe(4), patience);
    a.nowMs = 2000;
    // The same start id on a new stream.
    const again = await anotherProcess('b', addresses, isFramed);
    await beat(again, a, 1);
    await again.flush(a);
    expect(relay.accepted()).toBe(4);
  });

  it('does not keep reconnecting while two processes use the name of a peer', async () => {
    const { addresses, a, b, relay } = await relayed(isFramed);
    const twin = await anotherProcess('b', addresses, isFramed);
    for (let round = 0; round < 3; round += 1) {
      await beat(twin, a, 2);
      await a.flush(b);
      await beat(b, a, 1);
    }
    expect(relay.accepted()).toBe(4);
  });

  it('sends nothing to another node at its address, and reports why', async () => {
    const { addresses, a, b } = await started(isFramed);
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
    const { addresses, b } = await started(isFramed);
    const stranger = await Node.start('s', addresses, { isFramed, self: handshakeOf('s', 'c2') });
    onTestFinished(() => stranger.stop());
    const got = heardBy(b);
    stranger.send('b', 'bulk', [heartbeat('s', 'b', 1)]);
    await vi.waitFor(() => expect(stranger.broken).toMatchObject([{ error: { code: 'WRONG_CLUSTER' } }]), patience);
    expect(got).toEqual([]);
  });

  it("ends the stream of a node that sends in another node's name, and drops its messages", async () => {
    const { a, b } = await started(isFramed);
    const got = heardBy(b);
    a.send('b', 'control', [heartbeat('c', 'b', 1)]);
    await vi.waitFor(() => expect(a.broken).toMatchObject([{ error: { code: 'PERMISSION_DENIED' } }]), patience);
    expect(got).toEqual([]);
    expect((a.broken[0]!.error as ApiError).message).toMatch(/expected its own name/);
  });

  it('connects each lane once in advance, however often it is asked to', async () => {
    const { addresses, a } = await started(isFramed);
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
    const { addresses, a } = await started(isFramed);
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
  const { a, b, relay } = await relayed(true);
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

it('sends no packed frames to a node of an older release, which may run after its removal', async () => {
  const frames: Buffer[] = [];
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: () => {} },
  );
  const older = { ...handshakeOf('d'), toNodeId: 'a', protocolMax: protocolNumbers.packedFrames - 1 };
  server.serveFrames((connection) =>
    connection.receive((frame) => {
      if (frames.push(frame) === 1) connection.send(frameOfHandshake(older));
    }),
  );
  await server.start();
  onTestFinished(() => server.stop(0));
  const { addresses, a } = await started(true);
  addresses.set('d', `127.0.0.1:${server.port}`);
  for (const id of [1, 2]) {
    a.send('d', 'bulk', [append('a', 'd', id, Buffer.from('entry'))]);
    await vi.waitFor(() => expect(frames).toHaveLength(1 + id), patience);
  }
  expect(frames.slice(1).map(isPacked)).toEqual([false, false]);
});

it('changes from gRPC to frames without reporting a peer as lost', async () => {
  const { a, b } = await started(false);
  await Promise.all([a.flush(b), b.flush(a)]);
  a.isFramed = true;
  b.isFramed = true;
  await Promise.all([a.flush(b), b.flush(a)]);
  await vi.waitFor(() => expect(a.grpcCalls + b.grpcCalls).toBe(0), patience);
  expect([...a.lost, ...b.lost]).toEqual([]);
});

async function pair(isFramed: boolean): Promise<[Node, Node]> {
  const addresses = new Map<string, string>();
  return [await Node.start('a', addresses, { isFramed }), await Node.start('b', addresses, { isFramed })];
}

async function started(isFramed: boolean): Promise<{ addresses: Map<string, string>; a: Node; b: Node }> {
  const addresses = new Map<string, string>();
  const [a, b] = [await Node.start('a', addresses, { isFramed }), await Node.start('b', addresses, { isFramed })];
  onTestFinished(async () => {
    await Promise.all([a.stop(), b.stop()]);
  });
  return { addresses, a, b };
}

/** Node `a` reaches `b` through a relay. Its clock stands at 0. */
async function behindRelay(isFramed: boolean) {
  const { addresses, a, b } = await started(isFramed);
  const relay = await relayTo(b);
  onTestFinished(() => relay.stop());
  addresses.set('b', relay.address);
  a.nowMs = 0;
  return { addresses, a, b, relay };
}

/** As `behindRelay`, but `a` is connected and has heard a heartbeat with the start id 1. */
async function relayed(isFramed: boolean) {
  const nodes = await behindRelay(isFramed);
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
async function anotherProcess(name: string, addresses: Map<string, string>, isFramed: boolean): Promise<Node> {
  const node = await Node.start(name, new Map(addresses), { isFramed });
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
  server.serve(raftV1.RaftServiceDefinition, {
    control: async (requests) => {
      for await (const { content } of requests) if (content?.$case === 'handshake') seen.greeted += 1;
    },
    bulk: async (requests, _context, responses) => {
      for await (const { content } of requests) {
        if (content?.$case === 'handshake') {
          seen.greeted += 1;
          await told;
          await responses.write({ handshake: { ...handshakeOf('d'), toNodeId: 'a' } });
        } else if (content?.$case === 'packet') {
          seen.packets += 1;
          seen.lastId = content.value.messages[0]!.id;
        }
      }
    },
  });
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
