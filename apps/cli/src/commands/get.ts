import { Buffer } from 'node:buffer';
import type { Command } from 'commander';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { bytes } from '../kinds.js';
import { type LogClientOptions, withLogFlags, withRequests } from '../log-client.js';
import { visible } from '../presentation/invisible.js';
import { delimiterOption } from '../records/delimiter.js';
import { recordJson } from '../records/record-json.js';
import { printerOf } from '../records/record-printer.js';

interface GetOptions extends LogClientOptions {
  readonly base64?: boolean;
  readonly maxBytes?: number;
  readonly delimiter: Buffer;
}

export function getCommand(parent: Command, invocation: Invocation): void {
  withLogFlags(parent.command('get'))
    .description('print the newest value of a key')
    .argument('<key>', 'the key, as text')
    .option('--base64', 'the key is given in base64, as in keyBase64 of consume')
    .option('--max-bytes <size>', 'how much of a partition the node may read, up to 4GiB (default: 256MiB)', bytes)
    .addOption(delimiterOption('text after the value'))
    .addHelpText(
      'after',
      `
A compacted log has an index of keys. The node reads any other log backwards from its end. The exit status is 1 if the key is missing or deleted, and 4 if --max-bytes was not enough.
With --json, the output is the record { log, offset, term, timeMs, producerTimeMs, key, headers, value }.

Examples:
  commitlog get --log customers ada`,
    )
    .action((key: string, options: GetOptions) => get(key, options, invocation));
}

function get(given: string, options: GetOptions, invocation: Invocation): Promise<void> {
  const { log, base64 = false, maxBytes, delimiter } = options;
  const key = Buffer.from(given, base64 ? 'base64' : 'utf8');
  if (base64 && key.toString('base64') !== given) {
    throw new CommandError('usage', `--base64: expected a key such as "YWI=", found "${visible(given)}"`);
  }
  return withRequests(options, invocation, async (client) => {
    const record = await client.lookup(log, key, { maxBytes });
    if (record === undefined) {
      throw new CommandError('key-not-found', `the log "${log}" has no value for the key "${visible(given)}"`);
    }
    const { format, world } = invocation;
    if (format !== 'table') return invocation.print({ json: { log: record.log, ...recordJson(record) }, text: '' });
    world.out.write((await printerOf(format, { format: 'value', delimiter }, world.out)).records([record]));
  });
}
