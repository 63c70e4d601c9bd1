import { ApiError } from '@commitlog/api';
import type { LogHandle } from '@commitlog/client';
import { untilAborted } from '@commitlog/runtime';
import type { Command } from 'commander';
import { CommandError, exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { integer } from '../kinds.js';
import { type LogClientOptions, openTarget, type Target, withClient, withLogFlags } from '../log-client.js';
import { importedUpTo, offsetHeader } from '../older-log/imported.js';
import { OlderLog } from '../older-log/older-log.js';
import { requireGoing } from '../pause.js';
import { Progress } from '../presentation/progress.js';
import { count, range, some } from '../presentation/quantity.js';

interface ImportOptions extends LogClientOptions {
  readonly name: string;
  readonly before?: number;
}

/** What an import found and did. Offsets are those of the older service. */
interface Imported {
  /** Records that this run appended. */
  appended: number;
  /** Records that an earlier run had appended. */
  readonly found: number;
}

export function importCommand(parent: Command, invocation: Invocation): void {
  withLogFlags(parent.command('import', { hidden: true }))
    .description('append the records of an older commit log service, from its data directory')
    .argument('<dir>', 'data directory of the older service, which must be stopped')
    .option('--before <offset>', 'import only the records before this offset', integer(1))
    .option('--name <name>', 'name of this import; directories of different logs need different names', 'import')
    .addHelpText(
      'after',
      `
The command checks all records first, and then appends them in order. If it is interrupted, run it again: it continues where it stopped,
and no record is missing or appended twice. Each record gets a header import-offset with its offset in the older service.

Example:
  commitlog import /var/lib/proglog --servers 127.0.0.1:7654`,
    )
    .action((dir: string, options: ImportOptions) => importDirectory(dir, options, invocation));
}

async function importDirectory(dir: string, options: ImportOptions, invocation: Invocation): Promise<void> {
  const { world, pathOf, print } = invocation;
  const source = await OlderLog.open(pathOf(dir), world);
  const progress = new Progress(world.err, world.clock);
  const { first, records } = await checked(source, options, progress).finally(() => progress.end());
  if (first === undefined)
    throw new CommandError('wrong-file', `${source.dir}: there are no records to import`, { path: source.dir });
  await withClient(options, invocation, async (client, signal) => {
    const target = await openTarget(client, options.log, signal);
    requireOneLog(target);
    const { log } = target;
    const imported = await append(source, { log, signal, progress, records }, options).finally(() => progress.end());
    const { appended, found } = imported;
    const isWhole = appended + found === records;
    const json = { records, appended, found, firstOffset: first, lastOffset: first + records - 1 };
    const already = found === 0 ? '' : `; ${count(found)} were in the log already`;
    const text = isWhole
      ? `imported ${some(appended, 'record')} of ${some(records, 'record')}, offsets ${range(first, first + records - 1)}${already}\n`
      : `interrupted after ${count(appended + found)} of ${some(records, 'record')}: run the command again to continue\n`;
    print({ json, text });
    if (!isWhole) invocation.status = exitStatus.interrupted;
  });
}

/** The records have no keys, so several partitions would not keep their order. */
function requireOneLog({ name, partitioned }: Target): void {
  if (partitioned === undefined) return;
  const { partitions } = partitioned;
  const message = `"${name}" has the partitions "${partitions[0]!.name}" to "${partitions.at(-1)!.name}", and an import needs one log: name a partition in --log`;
  throw new ApiError('LOG_NOT_FOUND', message);
}

/** Reads all records once, so that a damaged directory is refused before anything is appended. */
async function checked(
  source: OlderLog,
  { before }: ImportOptions,
  progress: Progress,
): Promise<{ readonly first: number | undefined; readonly records: number }> {
  let first: number | undefined;
  let records = 0;
  for await (const { offset } of source.records(before)) {
    first ??= offset;
    records += 1;
    progress.show(() => `checking: ${some(records, 'record')}`);
  }
  return { first, records };
}

interface Work {
  readonly log: LogHandle;
  readonly signal: AbortSignal;
  readonly progress: Progress;
  readonly records: number;
}

async function append(
  source: OlderLog,
  { log, signal, progress, records }: Work,
  { name, before }: ImportOptions,
): Promise<Imported> {
  const producer = log.producer({ name });
  try {
    // Batches of an interrupted import that are still on the way are refused from here on, so the
    // search below finds all that were appended.
    await untilAborted(producer.open(), signal);
    const nextOffset = await importedUpTo(source, log, { name, signal });
    const imported = { appended: 0, found: 0 };
    for await (const { offset, value } of source.records(before)) {
      if (offset < nextOffset) {
        requireGoing(signal);
        imported.found += 1;
        continue;
      }
      if (signal.aborted) break;
      await producer.ready;
      // The first failure is thrown by `ready` or `close`.
      producer.append(value, { headers: { [offsetHeader(name)]: String(offset) } }).catch(() => {});
      imported.appended += 1;
      progress.show(() => `importing: ${count(imported.found + imported.appended)} of ${some(records, 'record')}`);
    }
    await producer.close();
    return imported;
  } catch (error) {
    await producer.close().catch(() => {});
    throw error;
  }
}
