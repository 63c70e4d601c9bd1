import { Buffer } from 'node:buffer';
import { appendTimeOf, encodeBatch, records } from '@commitlog/record';
import { ByteReader, ByteWriter } from './state/bytes.js';
import type { Answer, Command } from './state/command.js';
import { decodeCommand, writeCommand } from './state/command-codec.js';
import type { KvState } from './state/kv-state.js';

/*
 * An entry of the log: a record batch. Its first record has the version of the commands and the
 * leader's limits, which all members apply. Each other record is a command, and the offset of the
 * record is the command's id. The first record has a key if a full disk must accept the entry.
 */

const version = 1;
const essentialKey = Buffer.from('essential');
const writer = new ByteWriter();

export function encodeCommand(command: Command<Uint8Array>): Buffer {
  writer.clear();
  writeCommand(writer, command);
  return writer.take();
}

/** @throws BatchError `too-large` */
export function encodeCommands(
  commands: readonly Buffer[],
  { stateBytesMax, batchBytesMax }: { readonly stateBytesMax: number; readonly batchBytesMax: number },
  isEssential = false,
): Buffer {
  writer.clear();
  writer.number(version);
  writer.number(stateBytesMax);
  const first = { value: writer.take(), ...(isEssential && { key: essentialKey }) };
  return encodeBatch([first, ...commands.map((value) => ({ value }))], { batchBytesMax });
}

/** Whether a full disk must accept a batch of commands. */
export function isEssentialBatch(batch: Buffer): boolean {
  try {
    const [first] = records(batch);
    return first?.key?.equals(essentialKey) === true;
  } catch {
    // The log refuses a damaged batch when it is written.
    return false;
  }
}

/**
 * Applies the commands of a batch.
 *
 * @returns their answers, in order
 * @throws TypeError if a later release wrote the batch
 */
export function applyBatch(state: KvState, batch: Buffer): Answer[] {
  const answers: Answer[] = [];
  const timeMs = appendTimeOf(batch);
  let stateBytesMax: number | undefined;
  for (const { offset: id, value } of records(batch)) {
    if (stateBytesMax === undefined) stateBytesMax = limitIn(value);
    else answers.push(state.apply(decodeCommand(value), { id, timeMs, stateBytesMax }));
  }
  return answers;
}

function limitIn(record: Buffer): number {
  const reader = new ByteReader(record);
  const found = reader.number();
  if (found === version) return reader.number();
  throw new TypeError(`expected commands in version ${version}, found ${found}: start the release that wrote them`);
}
