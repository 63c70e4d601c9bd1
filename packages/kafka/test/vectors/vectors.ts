import { readFileSync } from 'node:fs';
import { crc32c } from '../../src/records/crc32c.js';
import { fieldAt } from '../../src/records/layout.js';

const linesOf = (file: string): string[] =>
  readFileSync(new URL(file, import.meta.url), 'utf8')
    .trim()
    .split('\n');
const java = linesOf('java.txt').map((line) => line.split(' '));

export const hex = (text = ''): Buffer => Buffer.from(text, 'hex');

/** The lines of one kind that Vectors.java has printed. */
export function javaVectors(kind: string): string[][] {
  return java.filter(([first]) => first === kind).map((words) => words.slice(1));
}

export function javaBatch(codec: string): Buffer {
  return hex(javaVectors('batch').find(([name]) => name === codec)![2]);
}

/** Commands, with their output for `plainText()`. */
export const compressedTexts = linesOf('compressed.txt').map((line) => {
  const [command = '', bytes = ''] = line.split(': ');
  return { command, codec: command.startsWith('lz4') ? 3 : 4, bytes: Buffer.from(bytes, 'base64') };
});

/** Corrects the length and the checksum of a changed Kafka batch. */
export function withChecksum(batch: Buffer): Buffer {
  if (batch.length < fieldAt.records) return batch;
  batch.writeInt32BE(batch.length - fieldAt.leaderEpoch, fieldAt.length);
  batch.writeUInt32BE(crc32c(batch.subarray(fieldAt.attributes)), fieldAt.crc);
  return batch;
}

export function framed(bytes: Buffer): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), bytes]);
  frame.writeInt32BE(bytes.length);
  return frame;
}
