import { isBulk, isSnapshotPart, type Message, nodeOf } from '../core/index.js';
import type { Envelope, Lane } from './transport.js';

/** Assumed size of a message without data. */
const flatBytes = 256;
/** A commit notice joins appends up to this size. Behind more, it would keep readers waiting. */
const sharedBytesMax = 64 * 1024;

interface Packet {
  readonly envelopes: Envelope[];
  bytes: number;
}

/**
 * Collects the messages of all groups of a node in one turn, and combines them into few packets per
 * destination and lane.
 */
export class Packets {
  readonly #bytesMax: number;
  #gathered: Record<Lane, Map<string, Packet[]>> = { control: new Map(), bulk: new Map() };

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(group: string, message: Message): void {
    const node = nodeOf(message.to);
    const lane = this.#gathered[this.#laneOf(message, node)];
    const bytes = bytesOf(message);
    const packets = lane.get(node);
    const last = packets?.at(-1);
    if (last !== undefined && last.bytes + bytes <= this.#bytesMax) {
      last.envelopes.push({ group, message });
      last.bytes += bytes;
    } else {
      const packet = { envelopes: [{ group, message }], bytes };
      if (packets === undefined) lane.set(node, [packet]);
      else packets.push(packet);
    }
  }

  /** Passes on the collected packets, control first, and starts again. */
  take(send: (node: string, lane: Lane, packet: readonly Envelope[]) => void): void {
    for (const lane of ['control', 'bulk'] as const) {
      const gathered = this.#gathered[lane];
      if (gathered.size === 0) continue;
      this.#gathered[lane] = new Map();
      for (const [node, packets] of gathered) for (const { envelopes } of packets) send(node, lane, envelopes);
    }
  }

  /** A notice may arrive in any order: it names only entries that its receiver has acknowledged. */
  #laneOf(message: Message, node: string): Lane {
    if (message.kind !== 'commit-notice') return isBulk(message) ? 'bulk' : 'control';
    const packets = this.#gathered.bulk.get(node);
    return packets?.length === 1 && packets[0]!.bytes <= sharedBytesMax ? 'bulk' : 'control';
  }
}

function bytesOf(message: Message): number {
  if (isSnapshotPart(message)) return flatBytes + message.data.byteLength;
  if (message.kind !== 'append' && message.kind !== 'fetched') return flatBytes;
  let bytes = flatBytes;
  for (const { data } of message.entries) bytes += data.byteLength + 32;
  return bytes;
}
