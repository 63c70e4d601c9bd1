import { type Clock, type Files, type OpenFile, sleep } from '@commitlog/runtime';
import type { SeededRandom } from '@commitlog/simulation';

/** Delays each fsync before and after it takes effect, so that they overlap and overtake others. */
export function withSlowSyncs(files: Files, msMax: number, clock: Clock, random: SeededRandom): Files {
  const slowly = async (sync: () => Promise<void>): Promise<void> => {
    await sleep(random.below(msMax + 1), clock);
    try {
      await sync();
    } finally {
      await sleep(random.below(msMax + 1), clock);
    }
  };
  const slowFile = (file: OpenFile): OpenFile => ({
    size: () => file.size(),
    permissions: () => file.permissions(),
    read: (into, position) => file.read(into, position),
    write: (buffers, position) => file.write(buffers, position),
    writeDirect: (buffers, position) => file.writeDirect!(buffers, position),
    resize: (bytes) => file.resize(bytes),
    sync: () => slowly(() => file.sync()),
    close: () => file.close(),
  });
  return {
    open: async (path, mode) => slowFile(await files.open(path, mode)),
    absolute: (path) => files.absolute(path),
    list: (path) => files.list(path),
    makeDirectory: (path) => files.makeDirectory(path),
    rename: (from, to) => files.rename(from, to),
    remove: (path) => files.remove(path),
    syncDirectory: (path) => slowly(() => files.syncDirectory(path)),
    freeBytes: (path) => files.freeBytes!(path),
    lock: (path) => files.lock(path),
  };
}
