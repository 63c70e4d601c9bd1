import { type Envelope, memberId } from '@commitlog/raft';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FrameDecoder } from '../../src/peers/frame-decoder.js';
import { frameOfHeartbeat } from '../../src/peers/json-frames.js';
import { FramePacker } from '../../src/peers/packed-frames.js';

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

const malformed = expect.objectContaining({ code: 'MALFORMED_MESSAGE' });

/** Both ends of a connection from node `a`. */
function connection() {
  const [packer, decoder] = [new FramePacker(), new FrameDecoder('a')];
  const carry = (packet: readonly Envelope[]) => {
    const frame = Buffer.concat(packer.pack(packet));
    return { frame, hasJson: frame.includes('"kind"'), received: decoder.decode(frame) };
  };
  return { carry, decoder };
}

it('gives each entry of a packet its own bytes', () => {
  const packet = [append(entry(1, 'one'), entry(2, '')), append(), append(entry(3, 'three'))];
  expect(connection().carry(packet).received).toEqual(packet);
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
  expect(() => new FrameDecoder('a').decode(frame)).toThrow(malformed);
});

const { term } = header;
const entries = [{ ...entry(8, 'eight'), term }];
const next: Envelope = {
  group: 'g',
  message: { kind: 'append', ...header, prevIndex: 7, prevTerm: 3, commit: 6, entries },
};
const accepted: Envelope = { group: 'g', message: { kind: 'append-accepted', ...header, match: 8, permit: 2 } };

function frameOf(words: readonly number[], numbers: readonly number[], data: Buffer | string = ''): Buffer {
  const head = Buffer.alloc(4 * words.length + 8 * numbers.length);
  let at = 0;
  for (const word of words) at = head.writeUInt32LE(word, at);
  for (const number of numbers) at = head.writeDoubleLE(number, at);
  return Buffer.concat([head, Buffer.from(data)]);
}

describe('packed frames', () => {
  it('keep their slots across a heartbeat of the node', () => {
    const { carry, decoder } = connection();
    carry([next]);
    const heartbeat = { start: 1, round: 1, heardStart: 0, heardRound: 0, left: [], isAnswer: false };
    expect(decoder.decode(Buffer.concat(frameOfHeartbeat(heartbeat)))).toEqual(heartbeat);
    expect(carry([accepted])).toMatchObject({ hasJson: false, received: [accepted] });
  });

  it('name each group only once', () => {
    const { carry } = connection();
    const packet = [next, { ...accepted, group: 'h' }, accepted];
    expect(carry(packet)).toMatchObject({ hasJson: true, received: packet });
    expect(carry(packet)).toMatchObject({ hasJson: false, received: packet });
  });

  it('keep more groups apart than there are slots', () => {
    const { carry } = connection();
    const groups = Array.from({ length: 5000 }, (_, at) => `g${at}`);
    for (const sent of [groups, groups.toReversed()]) {
      const received = carry(sent.map((group) => ({ ...accepted, group }))).received as Envelope[];
      expect(received.map(({ group }) => group)).toEqual(sent);
    }
  });

  it('never change a message, in any sequence of groups, members and terms', async () => {
    const count = fc.constantFrom(1, 2, 2 ** 31, 2 ** 53 - 2);
    const mostly = <T>(usual: T, other: T) => fc.constantFrom(usual, usual, usual, usual, other);
    const names = {
      from: mostly(memberId('a', '1'), memberId('a', '2')),
      to: mostly(memberId('b', '1'), memberId('b', '2')),
    };
    const anEntry = fc.record({
      index: mostly(8, 9),
      term: mostly(5, 4),
      type: mostly<'data' | 'noop'>('data', 'noop'),
      data: fc.string().map((text) => Buffer.from(text)),
    });
    const few = <T>(item: fc.Arbitrary<T>) =>
      fc.oneof(
        { arbitrary: item.map((one) => [one]), weight: 4 },
        { arbitrary: fc.array(item, { maxLength: 2 }), weight: 1 },
      );
    const message = fc.oneof(
      fc.record({
        ...{ kind: fc.constant('append' as const), ...names, id: count, term: fc.constant(5) },
        ...{ prevIndex: fc.constant(7), prevTerm: count, commit: count, entries: few(anEntry) },
        prevStamp: mostly(undefined, 3),
      }),
      fc.record({
        ...{ kind: fc.constant('append-accepted' as const), ...names, id: count, term: count },
        ...{ match: count, permit: fc.option(count, { nil: undefined }) },
      }),
      fc.record({ kind: fc.constant('commit-notice' as const), ...names, id: count, term: count, commit: count }),
      fc.record({
        kind: fc.constant('heartbeat' as const),
        ...names,
        id: count,
        term: count,
        round: count,
        commit: count,
      }),
      fc.record({
        ...{ kind: fc.constant('heartbeat-ack' as const), ...names, id: count, term: count, round: count },
        ...{ permit: mostly(undefined, 3), hasLostEntries: mostly(undefined, true) },
      }),
      fc.record({ kind: fc.constant('sleep' as const), ...names, id: count, term: count, permit: count, index: count }),
      fc.record({ kind: fc.constant('timeout-now' as const), ...names, id: count, term: count }),
    );
    const packets = fc.array(few(fc.record({ group: mostly('g', 'h'), message })), { minLength: 20, maxLength: 40 });
    let withoutJson = 0;
    await fc.assert(
      fc.property(packets, (sent) => {
        const { carry } = connection();
        for (const packet of sent) {
          const { hasJson, received } = carry(packet);
          expect(received).toEqual(packet);
          if (packet.length > 0 && !hasJson) withoutJson += 1;
        }
      }),
    );
    expect(withoutJson).toBeGreaterThan(0);
  });

  it('are refused if they name another sender', () => {
    const frame = Buffer.concat(new FramePacker().pack([next]));
    expect(() => new FrameDecoder('c').decode(frame)).toThrow(expect.objectContaining({ code: 'PERMISSION_DENIED' }));
  });

  it.each<[string, number[], Buffer | string]>([
    ['an empty slot', [1, 3, 1, 1, 1], ''],
    ['a slot beyond the limit', [4096, 0, framed([accepted]).length], framed([accepted])],
    ['no message for a slot', [1, 0, framed([]).length], framed([])],
    ['an unknown kind', [0, 9, 1, 1], ''],
    ['too few numbers', [0, 1, 1, 1, 7, 1, 6, 2 ** 40, 3], 'one'],
    ['too few bytes', [0, 1, 1, 1, 7, 1, 6, 1, 4], 'one'],
    ['too many bytes', [0, 3, 1, 1, 1], 'one'],
    ['a negative length', [0, 1, 1, 1, 7, 1, 6, 2, -1, 4], 'one'],
  ])('are refused with %s', (_what, numbers, data) => {
    const { carry, decoder } = connection();
    carry([next]);
    expect(() => decoder.decode(frameOf([1, numbers.length], numbers, data))).toThrow(malformed);
  });
});
