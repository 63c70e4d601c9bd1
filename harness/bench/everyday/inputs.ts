/** The records of the loads. Each has its number, so that a load can check what it reads. */
import { createHash } from 'node:crypto';

const valueBytes = 100;
const lineBytes = 200;
const bulkSize = 1000;
let names = 0;

export function numberedValue(number: number): Buffer {
  const value = Buffer.allocUnsafe(valueBytes).fill('x');
  value.writeUInt32BE(number);
  return value;
}

/** @throws Error unless this is the {@link numberedValue} the number */
export function checkValue(value: Uint8Array | undefined, number: number): void {
  checkEqual('as the size of a value', valueBytes, value?.length);
  const found = value![0]! * 2 ** 24 + (value![1]! << 16) + (value![2]! << 8) + value![3]!;
  checkEqual('as the number of a value', number, found);
}

/** @param what follows the expected value in the message, such as `records` */
export function checkEqual(what: string, expected: unknown, found: unknown): void {
  if (found !== expected) throw new Error(`expected ${expected} ${what}, found ${found}`);
}

/** Lines of JSON with 200 bytes. A third of each is random, which limits their compression. */
export function jsonLines(count: number): string {
  const lineOf = (id: number): string => {
    const token = createHash('sha256').update(`${id}`).digest('hex');
    const order = { id, customer: `customer-${id % 10_007}`, state: 'paid', token, note: '' };
    order.note = ''.padEnd(lineBytes - JSON.stringify(order).length, 'leave the parcel at the door. ');
    return `${JSON.stringify(order)}\n`;
  };
  return numbersFrom(0, count).map(lineOf).join('');
}

export function numbersFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}

/** Writes the numbers from `first` on, a thousand at a time. */
export async function inBulks(
  first: number,
  count: number,
  write: (numbers: readonly number[]) => Promise<unknown>,
): Promise<void> {
  for (let at = 0; at < count; at += bulkSize) await write(numbersFrom(first + at, Math.min(bulkSize, count - at)));
}

export function randomBelow(limit: number): number {
  return Math.floor(Math.random() * limit);
}

/** For a log, a queue or a directory. No such name is the prefix of another. */
export function newName(): string {
  names += 1;
  return `load-${names}-x`;
}
