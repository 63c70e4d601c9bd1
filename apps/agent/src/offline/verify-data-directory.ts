import { readIdentity, readNodeJournal } from '@commitlog/cluster';
import { type StoredJournal, verifyLog } from '@commitlog/log';
import { FileStore } from '@commitlog/membership';
import { SideFile } from '@commitlog/replicated-log';
import { type Files, hasErrorCode } from '@commitlog/runtime';

/** A damaged file in a data directory, outside the log itself. */
export interface DamagedFile {
  /** Relative to the data directory. */
  readonly file: string;
  readonly message: string;
}

/** Files of a replica that are not part of the log itself. */
const replicaFiles = ['CONFIGURATIONS', 'SNAPSHOT'];
/** Where the replica of the key-value store is. */
const storeReplica = 'system/raft';

/**
 * Checks the data directory of a node that is not running, without the logs of records, for which
 * there is `verifyLog` of `@commitlog/log`: the files `IDENTITY`, `JOURNAL` and `MEMBERSHIP`, the
 * state of Raft for each log, and the log of the key-value store.
 */
export async function verifyDataDirectory(dir: string, { files }: { readonly files: Files }): Promise<DamagedFile[]> {
  const damaged: DamagedFile[] = [];
  const check = async (file: string, read: () => Promise<unknown>): Promise<void> => {
    try {
      await read();
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      damaged.push({ file, message: message.replace(`${dir}/${file} `, '') });
    }
  };
  let journal: StoredJournal | undefined;
  await check('IDENTITY', () => readIdentity(dir, { files }));
  await check('JOURNAL', async () => {
    const found = await readNodeJournal(dir, { files });
    journal = found.journal;
    if (found.loss !== undefined) throw new Error(found.loss);
  });
  await check('MEMBERSHIP', () => new FileStore({ directory: dir }, { files }).load());
  const replicas = (await namesIn(`${dir}/logs`, files)).map((log) => `logs/${log}`);
  for (const replica of [...replicas, storeReplica]) {
    const names = await namesIn(`${dir}/${replica}`, files);
    for (const name of replicaFiles.filter((each) => names.includes(each))) {
      await check(`${replica}/${name}`, async () => {
        const content = await new SideFile(`${dir}/${replica}`, name, files).load();
        if (content === undefined) throw new Error('its checksum is wrong');
      });
    }
  }
  const storeLog = `${storeReplica}/log`;
  if ((await namesIn(`${dir}/${storeLog}`, files)).length > 0) {
    await check(storeLog, async () => {
      const { findings } = await verifyLog({ dir: `${dir}/${storeLog}` }, { files, journal });
      for (const { severity, file, message } of findings) {
        if (severity === 'damage') damaged.push({ file: `${storeLog}/${file}`, message });
      }
    });
  }
  return damaged;
}

async function namesIn(directory: string, files: Files): Promise<string[]> {
  try {
    return await files.list(directory);
  } catch (error) {
    if (hasErrorCode(error, 'ENOENT', 'ENOTDIR')) return [];
    throw error;
  }
}
