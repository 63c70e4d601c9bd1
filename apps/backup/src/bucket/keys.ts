import { basename } from 'node:path';
import { type ListedObject, listAll, type StoredObject } from '@commitlog/bucket';
import type { Random } from '@commitlog/runtime';
import type { BackupBucket } from './backup-bucket.js';

/*
 * The keys of a backup. Listings ignore all others, because another backup may be below this one.
 *
 *     lists/<number>.claim-<run>
 *     lists/<number>.json
 *     lists/<number>.json.copy
 *     data/<number>-<owner>-<random>-<checksum>
 *     data/<number>-<owner>-<random>-<checksum>.page
 *     data/<number>-<owner>-<random>-<checksum>.page.copy
 */
const listPattern = /^lists\/(\d{12})\.(?:json(?:\.copy)?|claim-[0-9a-f]{16})$/;
const dataPattern = /^data\/(\d{12})-([^/]+)-([0-9a-f]{16})-([0-9a-f]{32})(\.page(\.copy)?)?$/;

export interface NumberedObject extends ListedObject {
  readonly number: number;
}

export interface DataKey {
  readonly number: number;
  /** The directory of a copy, or the name of a saved list. */
  readonly owner: string;
  /** The random part. */
  readonly id: string;
  readonly checksum: string;
  /** A saved list counts as `records`. */
  readonly kind: 'records' | 'page' | 'spare';
}

export interface DataObject extends DataKey, StoredObject {}

export function listKeys(number: number): readonly [main: string, spare: string] {
  const key = `lists/${digitsOf(number)}.json`;
  return [key, `${key}.copy`];
}

/** It sorts before the list with its number. */
export function claimKey(number: number, run: string): string {
  return `lists/${digitsOf(number)}.claim-${run}`;
}

export function isClaim({ key }: ListedObject): boolean {
  return key.includes('.claim-');
}

/** No key is used twice, because a write that has failed can still take effect. */
export function newDataKey(number: number, name: string, random: Random, checksum: string = '0'.repeat(32)): string {
  return `data/${digitsOf(number)}-${basename(name)}-${randomId(random)}-${checksum}`;
}

export function newPageKey(number: number, name: string, random: Random, checksum: string): string {
  return `${newDataKey(number, name, random, checksum)}.page`;
}

export function isPage(key: string): boolean {
  return key.endsWith('.page');
}

export function pageKeys(key: string): readonly [main: string, spare: string] {
  return [key, `${key}.copy`];
}

export function randomId(random: Random): string {
  return Buffer.from(random.bytes(8)).toString('hex');
}

/** The lists and their spare copies, from the oldest to the newest. */
export async function storedLists(backup: BackupBucket): Promise<NumberedObject[]> {
  return (await listsAndClaims(backup)).filter((object) => !isClaim(object));
}

/** In the order of their numbers. */
export async function listsAndClaims({ bucket, signal }: BackupBucket): Promise<NumberedObject[]> {
  const lists: NumberedObject[] = [];
  for await (const object of listAll(bucket, { prefix: 'lists/', signal })) {
    const match = listPattern.exec(object.key);
    if (match !== null) lists.push({ ...object, number: Number(match[1]) });
  }
  return lists;
}

/** @returns 0 if there is no list */
export async function newestNumber(backup: BackupBucket): Promise<number> {
  return (await storedLists(backup)).at(-1)?.number ?? 0;
}

/** All objects with records, in the order of their numbers. */
export async function storedData(backup: BackupBucket): Promise<DataObject[]> {
  const objects: DataObject[] = [];
  for await (const object of dataObjects(backup)) if (object.kind === 'records') objects.push(object);
  return objects;
}

export async function* dataObjects({ bucket, signal }: BackupBucket): AsyncGenerator<DataObject, void> {
  for await (const object of listAll(bucket, { prefix: 'data/', signal })) {
    const parts = parseDataKey(object.key);
    if (parts !== undefined) yield { ...object, ...parts };
  }
}

export function parseDataKey(key: string): DataKey | undefined {
  const [, number, owner, id, checksum, page, spare] = dataPattern.exec(key) ?? [];
  if (number === undefined) return undefined;
  const kind = spare ? 'spare' : page ? 'page' : 'records';
  return { number: Number(number), owner: owner!, id: id!, checksum: checksum!, kind };
}

function digitsOf(number: number): string {
  return String(number).padStart(12, '0');
}
