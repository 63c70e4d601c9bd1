import { deepStrictEqual, ok } from 'node:assert';
import { encodeBatch, KeptWriter, stampBatch } from '@commitlog/record';
import { mapAtOnce } from '@commitlog/runtime';
import { type BackupContents, listName } from '../src/backup-contents.js';
import { type BackupChange, type BackupPlace, copyNamed } from '../src/backup-place.js';
import { encodeHead, summaryOf } from '../src/compacted-copy.js';
import type { CopyWriter } from '../src/copy-writer.js';
import type { BucketWorld } from './bucket-world.js';

/*
 * A cluster whose whole state follows from its version. With each version, `large` grows by several
 * objects, `small` by one entry, and `compacted` erases its only value. Only version 1 has `gone`.
 */

export function entryAt(offset: number, value: Buffer = Buffer.from(`record ${offset}`.padEnd(40))): Buffer {
  const entry = encodeBatch([{ value }]);
  stampBatch(entry, { index: offset + 1, term: 1, baseOffset: offset, appendTime: offset });
  return entry;
}

export function entriesUpTo(end: number): Buffer[] {
  return Array.from({ length: end }, (_, offset) => entryAt(offset));
}

export function contentsOf(names: readonly string[], version = 1): BackupContents {
  const settings = { replicas: 1, retention: {}, createTimeMs: 0, nextOffset: 0, term: 1 } as const;
  return {
    clusterId: String(version),
    logs: names.map((name) => ({ ...settings, name, id: name, directory: name })),
    groups: [],
  };
}

export async function withWriter(
  change: BackupChange,
  copy: string,
  write: (writer: CopyWriter) => Promise<void>,
): Promise<void> {
  const writer = await change.open(copy);
  let isUsable = false;
  try {
    await write(writer);
    isUsable = true;
  } finally {
    await writer.close({ isUsable: isUsable || writer.tail.nextOffset > 0 });
  }
}

export async function extend(writer: CopyWriter, end: number): Promise<void> {
  while (writer.tail.nextOffset < end) await writer.add(entryAt(writer.tail.nextOffset));
  await writer.sync();
}

export async function addControl(writer: CopyWriter, entry: Buffer): Promise<void> {
  stampBatch(entry, { index: writer.tail.index + 1, term: 1, baseOffset: 0, appendTime: 0 });
  await writer.add(entry);
}

export function keptEntry(headIndex: number, offset: number): Buffer {
  const kept = new KeptWriter({ run: headIndex, entryBytes: 1 });
  kept.add(entryAt(offset, Buffer.from(`<secret ${offset}>`)));
  return kept.finish()!;
}

/** Makes the calls with which `CompactedBackup` writes a copy again in its directory. */
export async function compact(writer: CopyWriter, generation: number): Promise<void> {
  const old = writer.isNew ? undefined : await writer.summary(writer.start, { readsAll: false });
  if (old?.head?.generation === generation) return await writer.sync();
  await writer.seal();
  const start = writer.tail;
  await addControl(writer, encodeHead({ logId: 'c', generation, firstOffset: 0 }));
  await addControl(writer, keptEntry(start.index + 1, generation));
  await writer.sync();
  await writer.trimThrough(start);
}

/** @returns the version that it has published */
export function backUp(world: BucketWorld, place: BackupPlace, { repairs = false } = {}): Promise<number> {
  const work = async (change: BackupChange): Promise<number> => {
    const found = await place.contents();
    if (found?.damage && !repairs) throw found.damage;
    if (found?.damage) await change.setAside(listName);
    if (found === undefined || found.damage) await change.begin(found ?? contentsOf([], 0));
    const { version } = world;
    const ends = endsAt(version);
    const names = [...Object.keys(ends), 'compacted'];
    await mapAtOnce(names, 16, (name) =>
      withWriter(change, copyNamed(name), (writer) =>
        name in ends ? extend(writer, ends[name]!) : compact(writer, version),
      ),
    );
    await change.publish(contentsOf(names, version));
    return version;
  };
  return place.change(work, { isOneLog: false, repairs });
}

export async function entriesIn(place: BackupPlace, copy: string): Promise<Buffer[]> {
  const entries: Buffer[] = [];
  for await (const entry of (await place.read(copy))?.entries ?? []) entries.push(entry);
  return entries;
}

/** Checks that the backup has exactly the records of one version, and returns that version. */
export async function restore(place: BackupPlace): Promise<number> {
  const version = Number((await place.contents())?.clusterId ?? 0);
  if (version === 0) return 0;
  for (const [name, end] of Object.entries(endsAt(version))) {
    const found = Buffer.concat(await entriesIn(place, copyNamed(name)));
    ok(found.equals(Buffer.concat(entriesUpTo(end))), `"${name}" differs from version ${version}`);
  }
  const compacted = (await place.read('logs/compacted'))!;
  const summary = await summaryOf(compacted);
  deepStrictEqual([summary.head?.generation, summary.records, summary.isDamaged], [version, 1, false]);
  deepStrictEqual(compacted.summary, summary);
  return version;
}

/** The versions of the compacted value that any object still has. */
export function secretsIn({ objects }: BucketWorld): number[] {
  const text = Buffer.concat([...objects.values()]).toString('latin1');
  return Array.from(text.matchAll(/<secret (\d+)>/g), (match) => Number(match[1]));
}

function endsAt(version: number): Record<string, number> {
  return { large: 11 * version, small: version, ...(version === 1 && { gone: 1 }) };
}
