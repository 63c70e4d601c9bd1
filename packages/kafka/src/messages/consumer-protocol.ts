import { Buffer } from 'node:buffer';
import { KafkaError } from '../errors.js';
import { assignmentFields, subscriptionFields } from '../generated/fields.js';
import type { Assignment, Subscription } from '../generated/types.js';
import { defaultLimits } from '../limits.js';
import type { Field } from '../schema.js';
import { readStruct, writeStruct } from './interpreter.js';
import { Reader } from './reader.js';
import { Writer } from './writer.js';

/** Later versions only add fields at the end. */
const versionMax = 3;

/** A member's metadata in a group of the protocol type `consumer`; undefined if it is invalid. */
export function decodeSubscription(bytes: Uint8Array): Subscription | undefined {
  return decode(bytes, subscriptionFields, versionMax) as Subscription | undefined;
}

/** A member's assignment in such a group; undefined if it is empty or invalid. */
export function decodeAssignment(bytes: Uint8Array): Assignment | undefined {
  return decode(bytes, assignmentFields, 0) as Assignment | undefined;
}

/** In version 0, which all clients read. */
export function encodeSubscription(topics: readonly string[]): Buffer {
  return encode({ topics }, subscriptionFields);
}

/** In version 0, which all clients read. */
export function encodeAssignment(assignedPartitions: Assignment['assignedPartitions']): Buffer {
  // kafkajs cannot read null here.
  return encode({ assignedPartitions, userData: Buffer.alloc(0) }, assignmentFields);
}

function encode(struct: object, fields: readonly Field[]): Buffer {
  const writer = new Writer(false);
  writer.int(0, 2);
  writeStruct(writer, fields, 0, struct);
  // Without the length of a frame.
  return Buffer.concat(writer.finish()).subarray(4);
}

function decode(bytes: Uint8Array, fields: readonly Field[], newest: number): unknown {
  const reader = new Reader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), defaultLimits.elementsMax);
  try {
    const version = reader.int(2);
    return version < 0 ? undefined : readStruct(reader, fields, Math.min(version, newest));
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    // kafkajs writes the version of its assignor before the fields of version 0.
    return newest > 0 ? decode(bytes, fields, 0) : undefined;
  }
}
