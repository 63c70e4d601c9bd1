/** The keys of archived objects, and the content of an index. `@commitlog/bucket` packs batches. */
import { Buffer } from 'node:buffer';
import { BucketError, checksumOf, damagedError, type StoredObject } from '@commitlog/bucket';
import type { ArchivedObject } from '../archive/archive-types.js';

const indexVersion = 1;

/** The keys of one log. They sort by the offsets at which their objects end. */
export class ObjectKeys {
  readonly prefix: string;

  constructor(clusterId: string, logId: string) {
    this.prefix = `${clusterId}/logs/${logId}/`;
  }

  keyOf({ nextOffset, id }: Pick<ArchivedObject, 'nextOffset' | 'id'>): string {
    return `${this.prefix}${String(nextOffset).padStart(20, '0')}-${id}`;
  }

  locate(object: ArchivedObject): StoredObject {
    return { key: this.keyOf(object), bytes: object.objectBytes, checksum: object.checksum };
  }

  /** `undefined` for a key that Commitlog has not made. */
  nextOffsetOf(key: string): number | undefined {
    return key.includes('/', this.prefix.length) ? undefined : nextOffsetInKey(key);
  }
}

/** The offset after the records of an object, from its key. */
export function nextOffsetInKey(key: string): number | undefined {
  const digits = /\/(\d{20})-[0-9a-f]{32}$/.exec(key)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

export function encodeIndex(objects: readonly ArchivedObject[]): Buffer {
  return Buffer.from(JSON.stringify({ version: indexVersion, objects }));
}

/** @throws BucketError `damaged`, `unsupported` */
export function decodeIndex(content: Buffer, { checksum }: StoredObject, url: string): readonly ArchivedObject[] {
  const found = checksumOf(content);
  if (found !== checksum) throw damagedError(url, `expected the checksum ${checksum}, found ${found}`);
  const { version, objects } = JSON.parse(content.toString()) as { version: number; objects: ArchivedObject[] };
  if (version === indexVersion) return objects;
  const problem = `expected format version ${indexVersion}, found ${version}: upgrade Commitlog`;
  throw new BucketError('unsupported', url, problem);
}
