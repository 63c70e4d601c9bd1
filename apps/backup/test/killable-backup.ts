import { cp, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import type { Files } from '@commitlog/runtime';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { type BackupPlace, BucketPlace, DirectoryPlace } from '../src/index.js';
import { scratch } from './scratch.js';

/** For a test that repeats a command with a kill at each of its operations. It only ends a hang. */
export const everyOperation = { timeout: 1_200_000 };

/** A backup whose process can be killed: from some operation on, none takes effect. */
export async function killableBackup(kind: string) {
  const dir = join((await scratch()).dir, 'backup');
  const objects = new Map<string, Buffer>();
  const time = { nowMs: Date.UTC(2027, 0, 1) };
  const clock = Object.create(nodeClock, { wallMs: { value: () => time.nowMs } });
  const open = (operationsMax = Number.POSITIVE_INFINITY): { place: BackupPlace; used: () => number } => {
    let operations = 0;
    const isKilled = (): boolean => {
      operations += 1;
      return operations > operationsMax;
    };
    const used = () => operations;
    if (kind === 'directory')
      return { place: new DirectoryPlace(dir, { files: killable(nodeFiles, isKilled), clock }), used };
    const bucket = new SimulatedBucket({ objects }, { clock: nodeClock, random: nodeRandom });
    bucket.faultOf = () => (isKilled() ? 'fail-before' : undefined);
    return { place: new BucketPlace({ limits: { objectBytes: 600 } }, { bucket, clock, random: nodeRandom }), used };
  };
  /** Whether any file or object has this text. */
  const has = async (text: string): Promise<boolean> => {
    const entries = kind === 'directory' ? await readdir(dir, { recursive: true, withFileTypes: true }) : [];
    const files = entries.filter((each) => each.isFile()).map((each) => readFile(join(each.parentPath, each.name)));
    return [...objects.values(), ...(await Promise.all(files))].some((bytes) => bytes.includes(text));
  };
  /** @returns a function that puts the backup back into its current state */
  const save = async (): Promise<() => Promise<void>> => {
    const saved = new Map(objects);
    if (kind === 'directory') await cp(dir, `${dir}-saved`, { recursive: true });
    return async () => {
      objects.clear();
      for (const [key, bytes] of saved) objects.set(key, bytes);
      await rm(dir, { recursive: true, force: true });
      if (kind === 'directory') await cp(`${dir}-saved`, dir, { recursive: true });
    };
  };
  return { time, open, has, save };
}

const changes = ['open', 'write', 'sync', 'resize', 'rename', 'remove', 'removeDirectory', 'makeDirectory'];

function killable<T extends object = Files>(target: T, isKilled: () => boolean): T {
  const get = (_: object, key: string | symbol) => {
    const member = Reflect.get(target, key);
    if (typeof member !== 'function') return member;
    return (...args: unknown[]) => {
      const isChange = changes.includes(String(key)) && !(key === 'open' && args[1] === 'read');
      if (isChange && isKilled()) {
        const error = Object.assign(new Error('killed'), { code: 'EIO' });
        if (key === 'write') throw error;
        return Promise.reject(error);
      }
      const result = Reflect.apply(member, target, args);
      return key === 'open' ? result.then((file: object) => killable(file, isKilled)) : result;
    };
  };
  return new Proxy({}, { get }) as T;
}
