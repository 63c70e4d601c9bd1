import { ApiError } from '@commitlog/api';
import {
  type Entry,
  type EntryType,
  type Envelope,
  isSnapshotPart,
  type Message,
  type NodeHeartbeat,
  nodeOf,
} from '@commitlog/raft';

/*
 * The frame is a u32 length, little-endian; JSON of that length; and the bytes of the entries and
 * snapshot parts in their order, for which the JSON has only the lengths. The JSON is a heartbeat
 * of the node, or a list of envelopes. Lists are sent inside the frames of `packed-frames.ts`.
 */

type FramedEntry = readonly [index: number, term: number, type: EntryType, bytes: number];

const lengthBytes = 4;

/** Returns the parts of a frame. It does not copy the data. */
export function frameOfPacket(packet: readonly Envelope[]): Uint8Array[] {
  const data: Uint8Array[] = [];
  /** Puts the bytes after the JSON, and returns their length. */
  const attach = (bytes: Uint8Array): number => {
    data.push(bytes);
    return bytes.length;
  };
  const framed = packet.map((envelope) => {
    const { group, message } = envelope;
    if (isSnapshotPart(message)) return { group, message: { ...message, data: attach(message.data) } };
    if (message.kind !== 'append' && message.kind !== 'fetched') return envelope;
    const entries = message.entries.map((each): FramedEntry => [each.index, each.term, each.type, attach(each.data)]);
    return { group, message: { ...message, entries } };
  });
  return [headOf(framed), ...data];
}

export function frameOfHeartbeat(heartbeat: NodeHeartbeat): Uint8Array[] {
  return [headOf(heartbeat)];
}

/** @throws Error if the frame is malformed; as `requireSender` does */
export function decodeJsonFrame(frame: Buffer, sender: string): Envelope[] | NodeHeartbeat {
  let at = lengthBytes + frame.readUInt32LE();
  const content = JSON.parse(frame.toString('utf8', lengthBytes, at)) as Envelope[] | NodeHeartbeat;
  const take = (bytes: number): Buffer => {
    if (!(Number.isSafeInteger(bytes) && bytes >= 0)) throw new Error(`expected a length, got ${bytes}`);
    at += bytes;
    return frame.subarray(at - bytes, at);
  };
  if (Array.isArray(content)) for (const envelope of content) complete(envelope, sender, take);
  if (at !== frame.length) throw new Error(`it has ${frame.length} bytes, and describes ${at}`);
  return content;
}

/** Replaces the lengths in a decoded message by the data. */
function complete({ message }: Envelope, sender: string, take: (bytes: number) => Buffer): void {
  requireSender(message, sender);
  const framed = message as { data?: unknown; entries?: unknown };
  if (isSnapshotPart(message)) framed.data = take(framed.data as number);
  if (message.kind !== 'append' && message.kind !== 'fetched') return;
  const entries = framed.entries as readonly FramedEntry[];
  framed.entries = entries.map(
    (each): Entry => ({ index: each[0], term: each[1], type: each[2], data: take(each[3]) }),
  );
}

/**
 * @throws ApiError `INVALID_REQUEST` unless the message names two members; `PERMISSION_DENIED` if it
 * is in the name of another node than `sender`
 */
function requireSender({ from, to }: Message, sender: string): void {
  requireMember(from);
  requireMember(to);
  if (nodeOf(from) === sender) return;
  throw new ApiError('PERMISSION_DENIED', `node "${sender}" has sent a message as "${from}": expected its own name`);
}

function requireMember(text: string): void {
  const at = text.lastIndexOf('@');
  if (at >= 1 && at < text.length - 1) return;
  const message = `expected a member as "node id@storage id", got "${text.slice(0, 100)}"`;
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'packet' } });
}

function headOf(content: unknown): Buffer {
  const json = JSON.stringify(content);
  const bytes = Buffer.byteLength(json);
  const head = Buffer.allocUnsafe(lengthBytes + bytes);
  head.writeUInt32LE(bytes);
  head.write(json, lengthBytes);
  return head;
}
