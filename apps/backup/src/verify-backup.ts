import { type Finding, LogError, type Verification } from '@commitlog/log';
import { checkContents, withLogNames } from './backup-check.js';
import { onlyLogListName } from './backup-contents.js';
import { type BackupPlace, copyNamed, directoriesIn, onlyCopy, unusedCopies } from './backup-place.js';
import { BackupError } from './errors.js';
import { PointCheck } from './point-check.js';
import { damageOf, keptPoints } from './points.js';

export interface BackupVerification extends Verification {
  /** The copies that the current restore point does not use. `deleteCopies` accepts them. */
  readonly unusedCopies: readonly string[];
}

/** One of several logs. Its `path` precedes the names of its files in findings. */
interface LogToVerify {
  readonly path: string;
  readonly verify: () => Promise<Verification>;
}

/**
 * Reads every byte of a backup. It needs no cluster, and changes nothing.
 *
 * @param onProgress gets the bytes of one copy at a time
 * @throws BackupError `wrong-file` if there is no backup, `unreadable-file`; LogError `locked`
 */
export async function verifyBackup(
  place: BackupPlace,
  onProgress: (bytes: number, allBytes: number) => void = () => {},
): Promise<BackupVerification> {
  const contents = await place.contents();
  if (contents === undefined) {
    if ((await place.read(onlyCopy)) === undefined) throw place.noBackupError();
    const verified = await place.verify(onlyCopy, onProgress);
    return { ...withFindings(verified, await damagedPoints(place)), unusedCopies: await place.copies() };
  }
  const copies = (await directoriesIn(place)).map(copyNamed);
  const { sum, byPath } = await verifyEach(
    copies.map((copy) => ({ path: `${copy}/`, verify: () => place.verify(copy, onProgress) })),
  );
  const listed = await checkContents(contents, byPath, place);
  const named = { ...sum, records: sum.records + listed.records, findings: withLogNames(sum.findings, contents) };
  return {
    ...withFindings(named, [...listed.findings, ...(await damagedPoints(place))]),
    unusedCopies: contents.damage === undefined ? await unusedCopies(contents.logs, place) : [],
  };
}

function withFindings(verified: Verification, damage: readonly Finding[]): Verification {
  return { ...verified, isSound: verified.isSound && damage.length === 0, findings: [...damage, ...verified.findings] };
}

async function damagedPoints(place: BackupPlace): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const report = (file: string, message: string): void => void findings.push({ severity: 'damage', file, message });
  const ofOnlyLog = await place.onlyLogContents().catch(damageOf);
  if (ofOnlyLog instanceof BackupError) report(onlyLogListName, ofOnlyLog.message);
  const check = new PointCheck(place);
  const reported = new Set<string>();
  for (const { name, read } of (await keptPoints(place)).reverse()) {
    const contents = await read().catch(damageOf);
    if (contents instanceof BackupError) report(name, contents.message);
    for (const log of contents instanceof BackupError ? [] : await check.lackingLogs(contents)) {
      if (!reported.has(log.id))
        report(name, `the backup lacks records that the log "${log.name}" had at this restore point`);
      reported.add(log.id);
    }
  }
  return findings;
}

/** Checks all logs, also after a damaged one. */
export async function verifyEach(
  logs: readonly LogToVerify[],
): Promise<{ readonly sum: Verification; readonly byPath: ReadonlyMap<string, Verification> }> {
  const byPath = new Map<string, Verification>();
  let sum: Verification = { isSound: true, findings: [], segments: 0, batches: 0, records: 0, bytes: 0 };
  for (const { path, verify } of logs) {
    const log = await verify().catch((error: unknown) => {
      if (logs.length === 1) throw error;
      return unreadableLog(error);
    });
    byPath.set(path, log);
    sum = {
      isSound: sum.isSound && log.isSound,
      findings: [...sum.findings, ...log.findings.map((found) => ({ ...found, file: `${path}${found.file}` }))],
      segments: sum.segments + log.segments,
      batches: sum.batches + log.batches,
      records: sum.records + log.records,
      bytes: sum.bytes + log.bytes,
    };
  }
  return { sum, byPath };
}

/** The result for a log that cannot be checked, because its manifest is damaged or missing. */
function unreadableLog(error: unknown): Verification {
  if (!(error instanceof LogError) || !['corrupt', 'wrong-directory'].includes(error.code)) throw error;
  const { message } = error;
  const findings: readonly Finding[] = [{ severity: 'damage', file: 'MANIFEST', message }];
  return { isSound: false, findings, segments: 0, batches: 0, records: 0, bytes: 0 };
}
