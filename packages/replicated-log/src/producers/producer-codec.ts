import { Buffer } from 'node:buffer';
import { VarintReader, varintBytesMax, writeVarint } from '../varints.js';
import { LastSequences } from './last-sequences.js';
import { type Producer, producerOf } from './producer.js';
import { ProducerTable } from './producer-table.js';
import { ProducerWindow } from './producer-window.js';

/*
 * A producer table as bytes: a u32 length, the JSON with that length, which lists the producers in
 * the order in which they were last seen, then the batches of each, in the same order
 * (`ProducerWindow`), and then the `LastSequences`.
 */

/** `groupEpoch` is only for producers of consumer groups, and `isTemporary` only for others. */
type Described = readonly [
  id: number,
  epoch: number,
  subject: string,
  name: string,
  groupEpoch?: number | null,
  isTemporary?: boolean,
];

export function encodeProducers(table: ProducerTable): Buffer {
  const described: Described[] = [];
  const parts: Buffer[] = [];
  for (const producer of table) {
    described.push(describe(producer));
    const { numbers, bytes } = producer.batches.encoded;
    const head = Buffer.allocUnsafe(numbers.length * varintBytesMax);
    const end = numbers.reduce((at, number) => writeVarint(head, at, number), 0);
    parts.push(head.subarray(0, end), bytes);
  }
  const json = Buffer.from(JSON.stringify(described));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(json.length);
  return Buffer.concat([length, json, ...parts, table.lastSequences.encode()]);
}

function describe({ id, epoch, subject, name, groupEpoch, isTemporary }: Producer): Described {
  if (isTemporary !== undefined) return [id, epoch, subject, name, null, isTemporary];
  return groupEpoch === undefined ? [id, epoch, subject, name] : [id, epoch, subject, name, groupEpoch];
}

/**
 * @param bytes from {@link encodeProducers}; no bytes are an empty table
 * @throws TypeError if they are invalid
 */
export function decodeProducers(bytes: Buffer, producersMax?: number): ProducerTable {
  if (bytes.length === 0) return new ProducerTable(producersMax);
  try {
    const end = 4 + bytes.readUInt32LE(0);
    const described = JSON.parse(bytes.toString('utf8', 4, end)) as readonly Described[];
    const reader = new VarintReader(bytes, end);
    const producers = described.map(([id, epoch, subject, name, groupEpoch, isTemporary]) => {
      const batches = ProducerWindow.read(bytes, reader);
      return producerOf({ id, epoch, subject, name, groupEpoch: groupEpoch ?? undefined, isTemporary }, batches);
    });
    const table = new ProducerTable(producersMax, producers);
    table.lastSequences = LastSequences.decode(bytes.subarray(reader.at));
    return table;
  } catch (cause) {
    throw new TypeError(`expected a table of producers, found ${bytes.length} other bytes`, { cause });
  }
}
