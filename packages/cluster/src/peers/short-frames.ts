import type { Entry, Envelope, MemberId, Message } from '@commitlog/raft';

/*
 * Nodes whose highest protocol number is 11 send short frames. One has a single message, with the
 * route of the message before it. It is a u32 of 0, then numbers as f64, little-endian:
 *
 *     1, id, term, prevIndex, prevTerm, commit, then the bytes of the one entry    append
 *     2, id, term, match, permit or 0                                              append-accepted
 */

/** The names in a message, which short and packed frames leave out. */
export interface Route {
  readonly group: string;
  readonly from: MemberId;
  readonly to: MemberId;
}

export function routeOf({ group, message: { from, to } }: Envelope): Route {
  return { group, from, to };
}

const kinds = { append: 1, accepted: 2 } as const;

/** The position of a number in a frame. */
const at = (place: number): number => 4 + 8 * place;

export function isShort(frame: Buffer): boolean {
  return frame.readUInt32LE() === 0;
}

/** Raft checks the numbers. @throws Error if the frame has an unknown kind or a wrong length */
export function decodeShortFrame(frame: Buffer, { from, to }: Route): Message {
  const kind = numberIn(frame, 0);
  const id = numberIn(frame, 1);
  const term = numberIn(frame, 2);
  if (kind === kinds.append) {
    const prevIndex = numberIn(frame, 3);
    const prevTerm = numberIn(frame, 4);
    const entries: Entry[] = [{ index: prevIndex + 1, term, type: 'data', data: frame.subarray(at(6)) }];
    return {
      kind: 'append',
      term,
      prevIndex,
      prevTerm,
      entries,
      commit: numberIn(frame, 5),
      id,
      from,
      to,
    };
  }
  if (kind === kinds.accepted && frame.length === at(5)) {
    const permit = numberIn(frame, 4);
    const match = numberIn(frame, 3);
    return {
      kind: 'append-accepted',
      term,
      match,
      permit: permit === 0 ? undefined : permit,
      id,
      from,
      to,
    };
  }
  throw new Error(`expected an append or its acknowledgement, got ${frame.length} bytes of kind ${kind}`);
}

function numberIn(frame: Buffer, place: number): number {
  return unboxed(frame.readDoubleLE(at(place)));
}

/** Without this, V8 stores a small integer from an f64 as an object, in each field it reaches. */
export function unboxed(value: number): number {
  return (value | 0) === value ? value | 0 : value;
}
