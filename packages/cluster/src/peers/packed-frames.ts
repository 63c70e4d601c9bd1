import type { Entry, Envelope, MemberId, Message } from '@commitlog/raft';
import { decodeJsonFrame, frameOfPacket } from './json-frames.js';

/*
 * The usual messages of a group differ only in their numbers. So a packed frame refers to group,
 * sender and receiver by a slot, which an earlier message on the connection has filled.
 *
 * The frame is a u32 of 1; a u32 with the count of numbers; the numbers as f64; and the bytes whose
 * lengths they give. All is little-endian. The numbers of each message are:
 *
 *     slot, 0, length                      any message, as a JSON frame; fills the slot
 *     slot, 1, id, term, prevIndex, prevTerm, commit, entries, length of each    append
 *     slot, 2, id, term, match, permit or 0                                      append-accepted
 *     slot, 3, id, term, commit                                                  commit-notice
 *     slot, 4, id, term, round, commit                                           heartbeat
 *     slot, 5, id, term, round, permit or 0                                      heartbeat-ack
 *     slot, 6, id, term, permit, index                                           sleep
 */

const kinds = { json: 0, append: 1, accepted: 2, notice: 3, heartbeat: 4, heartbeatAck: 5, sleep: 6 } as const;
/** No JSON frame begins with this length. */
const mark = 1;
const headerBytes = 8;
const numberBytes = 8;
/** When all slots are filled, the sender begins again. That also forgets deleted groups. */
const slotsMax = 4096;

/** The names in a message, which its slot stands for. */
interface Route {
  readonly group: string;
  readonly from: MemberId;
  readonly to: MemberId;
}

/** Makes the compiler report a new field of a message, which packed frames would drop. */
type Whole<Kind extends Message['kind']> = Required<Extract<Message, { kind: Kind }>>;
type Unpacked =
  | Whole<'append-accepted' | 'commit-notice' | 'heartbeat' | 'sleep'>
  | Omit<Whole<'append'>, 'prevStamp'>
  | Omit<Whole<'heartbeat-ack'>, 'hasLostEntries'>;

export function isPacked(frame: Buffer): boolean {
  return frame.readUInt32LE() === mark;
}

/** Encodes the packets of one connection. Every frame must be sent, in this order. */
export class FramePacker {
  /** By group. */
  readonly #routes = new Map<string, Route & { readonly slot: number }>();

  /** Returns the parts of a frame. It does not copy the data. */
  pack(packet: readonly Envelope[]): Uint8Array[] {
    const numbers: number[] = [];
    const data: Uint8Array[] = [];
    for (const envelope of packet) {
      const { group, message } = envelope;
      const route = this.#routes.get(group);
      const isKnown = route?.from === message.from && route.to === message.to;
      numbers.push(isKnown ? route.slot : this.#fillSlot(envelope));
      if (isKnown && packMessage(message, numbers, data)) continue;
      let bytes = 0;
      for (const part of frameOfPacket([envelope])) {
        data.push(part);
        bytes += part.length;
      }
      numbers.push(kinds.json, bytes);
    }
    const head = Buffer.allocUnsafe(headerBytes + numberBytes * numbers.length);
    head.writeUInt32LE(mark);
    let at = head.writeUInt32LE(numbers.length, 4);
    for (const number of numbers) at = head.writeDoubleLE(number, at);
    return [head, ...data];
  }

  #fillSlot(envelope: Envelope): number {
    if (this.#routes.size === slotsMax) this.#routes.clear();
    const slot = this.#routes.get(envelope.group)?.slot ?? this.#routes.size;
    this.#routes.set(envelope.group, { slot, ...routeOf(envelope) });
    return slot;
  }
}

/** Decodes the packed frames of one connection, in their order. */
export class FrameUnpacker {
  readonly #sender: string;
  /** By slot. */
  readonly #routes: Route[] = [];

  constructor(sender: string) {
    this.#sender = sender;
  }

  /** Raft checks the numbers. @throws Error if the frame is malformed; as `decodeJsonFrame` does */
  unpack(frame: Buffer): Envelope[] {
    const reader = new FrameReader(frame);
    const packet: Envelope[] = [];
    while (reader.hasNumbers) {
      const slot = reader.number();
      const kind = reader.number();
      const route = this.#routes[slot];
      if (kind === kinds.json) packet.push(this.#fillSlot(slot, reader.bytes()));
      else if (route === undefined) throw new Error(`expected a message with names before one in slot ${slot}`);
      else packet.push({ group: route.group, message: unpackMessage(kind, route, reader) });
    }
    reader.requireEnd();
    return packet;
  }

  #fillSlot(slot: number, frame: Buffer): Envelope {
    if (!(Number.isInteger(slot) && slot >= 0 && slot < slotsMax)) throw new Error(`expected a slot, got ${slot}`);
    const content = decodeJsonFrame(frame, this.#sender);
    if (!Array.isArray(content) || content.length !== 1) throw new Error(`expected one message for slot ${slot}`);
    this.#routes[slot] = routeOf(content[0]!);
    return content[0]!;
  }
}

function routeOf({ group, message: { from, to } }: Envelope): Route {
  return { group, from, to };
}

/** @returns false if the message needs JSON. Then nothing was added */
function packMessage(message: Message, numbers: number[], data: Uint8Array[]): boolean {
  const { id, term } = message;
  switch (message.kind) {
    case 'append': {
      const { prevIndex, entries } = message;
      const isUsual = (entry: Entry, at: number): boolean =>
        entry.type === 'data' && entry.term === term && entry.index === prevIndex + 1 + at;
      if (message.prevStamp !== undefined || !entries.every(isUsual)) return false;
      numbers.push(kinds.append, id, term, prevIndex, message.prevTerm, message.commit, entries.length);
      for (const entry of entries) {
        numbers.push(entry.data.length);
        data.push(entry.data);
      }
      return true;
    }
    case 'append-accepted':
      numbers.push(kinds.accepted, id, term, message.match, message.permit ?? 0);
      return true;
    case 'commit-notice':
      numbers.push(kinds.notice, id, term, message.commit);
      return true;
    case 'heartbeat':
      numbers.push(kinds.heartbeat, id, term, message.round, message.commit);
      return true;
    case 'heartbeat-ack':
      if (message.hasLostEntries !== undefined) return false;
      numbers.push(kinds.heartbeatAck, id, term, message.round, message.permit ?? 0);
      return true;
    case 'sleep':
      numbers.push(kinds.sleep, id, term, message.permit, message.index);
      return true;
    default:
      return false;
  }
}

function unpackMessage(kind: number, { from, to }: Route, reader: FrameReader): Unpacked {
  const id = reader.number();
  const term = reader.number();
  switch (kind) {
    case kinds.append: {
      const prevIndex = reader.number();
      const prevTerm = reader.number();
      const commit = reader.number();
      const count = reader.number();
      const entries: Entry[] = [];
      while (entries.length < count)
        entries.push({ index: prevIndex + 1 + entries.length, term, type: 'data', data: reader.bytes() });
      return { kind: 'append', id, from, to, term, prevIndex, prevTerm, entries, commit };
    }
    case kinds.accepted:
      return { kind: 'append-accepted', id, from, to, term, match: reader.number(), permit: reader.permit() };
    case kinds.notice:
      return { kind: 'commit-notice', id, from, to, term, commit: reader.number() };
    case kinds.heartbeat:
      return { kind: 'heartbeat', id, from, to, term, round: reader.number(), commit: reader.number() };
    case kinds.heartbeatAck:
      return { kind: 'heartbeat-ack', id, from, to, term, round: reader.number(), permit: reader.permit() };
    case kinds.sleep:
      return { kind: 'sleep', id, from, to, term, permit: reader.number(), index: reader.number() };
    default:
      throw new Error(`expected a kind of message, got ${kind}`);
  }
}

/** Reads the numbers and the bytes of a frame, each in their order. */
class FrameReader {
  readonly #frame: Buffer;
  readonly #numbersEnd: number;
  #numberAt = headerBytes;
  #bytesAt: number;

  constructor(frame: Buffer) {
    this.#frame = frame;
    this.#numbersEnd = headerBytes + numberBytes * frame.readUInt32LE(4);
    this.#bytesAt = this.#numbersEnd;
  }

  get hasNumbers(): boolean {
    return this.#numberAt < this.#numbersEnd;
  }

  number(): number {
    if (!this.hasNumbers) throw new Error('its numbers end within a message');
    const value = this.#frame.readDoubleLE(this.#numberAt);
    this.#numberAt += numberBytes;
    return unboxed(value);
  }

  permit(): number | undefined {
    return this.number() || undefined;
  }

  /** Reads a length, and returns a view of that many bytes. */
  bytes(): Buffer {
    const length = this.number();
    if (!(Number.isSafeInteger(length) && length >= 0)) throw new Error(`expected a length, got ${length}`);
    this.#bytesAt += length;
    return this.#frame.subarray(this.#bytesAt - length, this.#bytesAt);
  }

  requireEnd(): void {
    const { length } = this.#frame;
    if (this.#bytesAt !== length) throw new Error(`it has ${length} bytes, and describes ${this.#bytesAt}`);
  }
}

/** Without this, V8 stores a small integer from an f64 as an object, in each field it reaches. */
function unboxed(value: number): number {
  return (value | 0) === value ? value | 0 : value;
}
