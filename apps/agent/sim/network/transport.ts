import type { peerV1 } from '@commitlog/api/peer';
import type { Network, NodeTransport } from '@commitlog/cluster/test/internals.js';
import type { NodeHeartbeat } from '@commitlog/raft';
import type { ProcessComponents } from '@commitlog/simulation/cluster';

type Arguments = Parameters<Network['newTransport']>;

/** A heartbeat, with what its connection tells about the sender. */
interface Sent {
  readonly heartbeat: NodeHeartbeat;
  /** The same object for all heartbeats of a connection. */
  readonly handshake: peerV1.Handshake;
  readonly generation: NonNullable<Arguments[1]['check']>['generation'];
  readonly atMs: number;
}

/**
 * Sends Raft's packets through the world, which also loses, repeats and reorders them. Heartbeats
 * carry the generations by which a node recognises an older copy of its directory.
 */
export function transportOver(
  packets: ProcessComponents['transport'],
  ...[{ self }, { check, clock }]: Arguments
): NodeTransport {
  const handshakes = new Map<string, peerV1.Handshake>();
  const latest = new Map<string, Sent>();
  let isClosed = false;
  const compare = (node: string, sent: Sent): void => {
    const before = latest.get(node);
    // On a connection, generations never go back.
    if (isClosed || (before !== undefined && before.atMs > sent.atMs)) return;
    latest.set(node, sent);
    if (before?.heartbeat.start !== sent.heartbeat.start) handshakes.delete(node);
    if (before?.handshake !== sent.handshake) check?.greeted(sent.handshake);
    check?.heard(sent.handshake, sent.generation);
  };
  return {
    send: (node, lane, packet) => {
      if (!isClosed) packets.send(node, lane, packet);
    },
    sendHeartbeat: (node, heartbeat) => {
      if (isClosed) return;
      const handshake = handshakes.get(node) ?? { ...self, seen: check?.seenOf(node) };
      handshakes.set(node, handshake);
      const sent: Sent = { heartbeat, handshake, generation: check?.generation, atMs: clock.monotonicMs() };
      packets.sendHeartbeat(node, sent);
    },
    listen: (receive, lost, heard) =>
      packets.listen(receive, lost, (node, sent: Sent) => {
        compare(node, sent);
        heard?.(node, sent.heartbeat);
      }),
    close: () => {
      isClosed = true;
    },
    connect: () => {},
    contactFirst: () => {},
    serveFrames: () => Promise.reject(new Error('simulated nodes open no connections for Raft')),
  };
}
