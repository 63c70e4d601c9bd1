import { type Envelope, memberId } from '@commitlog/raft';
import { expect, it } from 'vitest';
import { decodeFrame, frameOfPacket } from '../../src/peers/frame-codec.js';

const header = { id: 1, from: memberId('a', '1'), to: memberId('b', '1'), term: 2 ** 53 - 1 };
const entry = (index: number, text: string) => ({ index, term: 1, type: 'data' as const, data: Buffer.from(text) });
const append = (...entries: ReturnType<typeof entry>[]): Envelope => ({
  group: 'orders é',
  message: { kind: 'append', ...header, prevIndex: 0, prevTerm: 0, commit: 0, entries },
});

function framed(content: unknown, data = ''): Buffer {
  const json = Buffer.from(JSON.stringify(content));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(json.length);
  return Buffer.concat([length, json, Buffer.from(data)]);
}

const withBytes = (bytes: unknown) => [
  { ...append(), message: { ...append().message, entries: [[1, 1, 'data', bytes]] } },
];

it('gives each entry of a packet its own bytes', () => {
  const packet = [append(entry(1, 'one'), entry(2, '')), append(), append(entry(3, 'three'))];
  expect(decodeFrame(Buffer.concat(frameOfPacket(packet)), 'a')).toEqual(packet);
});

it.each([
  ['no length', Buffer.alloc(3)],
  ['no JSON', Buffer.from([1, 0, 0, 0, 0x7b])],
  ['too few bytes', framed(withBytes(4), 'one')],
  ['too many bytes', framed(withBytes(2), 'one')],
  ['a negative length', framed(withBytes(-1))],
  ['a length that is no number', framed(withBytes('3'), 'one')],
  ['an envelope without a message', framed([{ group: 'g' }])],
  ['a message without a sender', framed([{ group: 'g', message: { kind: 'heartbeat' } }])],
])('refuses a frame with %s', (_what, frame) => {
  expect(() => decodeFrame(frame, 'a')).toThrow(expect.objectContaining({ code: 'MALFORMED_MESSAGE' }));
});
