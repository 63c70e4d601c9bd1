import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ByteReader, ByteWriter } from '../../src/state/bytes.js';
import type { Command } from '../../src/state/command.js';
import { decodeCommand, writeCommand } from '../../src/state/command-codec.js';
import { steps } from './commands.js';

/** Converts all values as a caller passes them. */
function given(command: Command<string>): Command<Uint8Array> {
  const isValue = (name: string): boolean => name === 'value';
  return JSON.parse(JSON.stringify(command), (name, value: unknown) =>
    isValue(name) ? Buffer.from(value as string, 'latin1') : value,
  ) as Command<Uint8Array>;
}

describe('the encoding of commands', () => {
  it('keeps every command', async () => {
    await fc.assert(
      fc.property(steps, (random) => {
        for (const { command } of random) {
          const writer = new ByteWriter();
          writeCommand(writer, given(command));
          expect(decodeCommand(writer.take())).toEqual(command);
        }
      }),
      { numRuns: 200 },
    );
  });

  it('refuses commands of a later release, and cut ones', () => {
    expect(() => decodeCommand(Buffer.from([99]))).toThrow('found command 99, which this release does not know');
    expect(() => decodeCommand(Buffer.from([1, 0, 0, 1, 2, 5]))).toThrow('found the end of 6 bytes');
  });

  it('keeps every whole number', async () => {
    await fc.assert(
      fc.property(fc.maxSafeNat(), (number) => {
        const writer = new ByteWriter();
        writer.number(number);
        expect(new ByteReader(writer.take()).number()).toBe(number);
      }),
    );
  });
});
