import {
  type BackupPlace,
  checkContents,
  copyNamed,
  directoriesIn,
  type FoundContents,
  isDataDirectory,
  logDirectoryIn,
  onlyCopy,
  unusedCopies,
  withLogNames,
} from '@commitlog/backup/internal';
import {
  type Finding,
  LogError,
  type StoredJournal,
  type Verification,
  type VerifySettings,
  verifyLog,
} from '@commitlog/log';
import type { Files } from '@commitlog/runtime';
import type { Command } from 'commander';
import { type PlaceOptions, placeOf, requireBucketForFlags, withPlaceOptions } from '../backup/place-options.js';
import { exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { otherLogsIn, withJournalOf } from '../log-directory.js';
import { Progress } from '../presentation/progress.js';
import { duration, range, size, some } from '../presentation/quantity.js';

type OnProgress = NonNullable<VerifySettings['progress']>;

interface Report extends Verification {
  readonly dir: string;
  /** What `backup --delete-copy` accepts. */
  readonly unusedCopies?: readonly string[];
}

/** One of several logs. Its `path` precedes the names of its files in findings. */
interface LogToVerify {
  readonly path: string;
  readonly verify: () => Promise<Verification>;
}

const backupAdvice = `
Nothing was changed. To copy damaged records from the cluster again, run commitlog backup --repair.
Without the cluster, commitlog restore --skip-damaged restores the rest.
`;

export function verifyCommand(parent: Command, invocation: Invocation): void {
  const { world } = invocation;
  withPlaceOptions(parent.command('verify'))
    .description('check every byte of a log on disk, or of a backup; changes nothing')
    .argument(
      '<dir>',
      'directory of a log or a backup, s3://BUCKET/PREFIX, or data directory of an agent; the agent must be stopped',
    )
    .action(async (named: string, options: PlaceOptions) => {
      requireBucketForFlags([named], options);
      const place = await placeOf(named, options, invocation);
      const startedMs = world.clock.monotonicMs();
      const progress = new Progress(world.err, world.clock);
      const onProgress = (bytes: number, allBytes: number): void => progress.show(() => shown(bytes, allBytes));
      const contents = await place.contents();
      const isBackup = contents !== undefined || !place.isLocal;
      const verifying = isBackup
        ? verifyBackup(place, contents, onProgress)
        : verifyDirectory(place.name, onProgress, world);
      const report = await verifying.finally(() => progress.end());
      const ms = world.clock.monotonicMs() - startedMs;
      invocation.print({ json: { ...report, ms }, text: inWords(report, ms, isBackup) });
      if (!report.isSound) invocation.status = exitStatus.negative;
    });
}

async function verifyBackup(
  place: BackupPlace,
  contents: FoundContents | undefined,
  progress: OnProgress,
): Promise<Report> {
  if (contents === undefined) {
    if ((await place.read(onlyCopy)) === undefined) throw place.noBackupError();
    return { dir: place.name, ...(await place.verify(onlyCopy, progress)), unusedCopies: await place.copies() };
  }
  const copies = (await directoriesIn(place)).map(copyNamed);
  const { sum, byPath } = await verifyEach(
    copies.map((copy) => ({ path: `${copy}/`, verify: () => place.verify(copy, progress) })),
  );
  const listed = await checkContents(contents, byPath, place);
  return {
    dir: place.name,
    ...sum,
    records: sum.records + listed.records,
    isSound: sum.isSound && listed.findings.length === 0,
    findings: [...listed.findings, ...withLogNames(sum.findings, contents)],
    unusedCopies: contents.damage === undefined ? await unusedCopies(contents.logs, place) : [],
  };
}

/** Checks a log, or the data directory of an agent. */
async function verifyDirectory(
  named: string,
  progress: OnProgress,
  components: { readonly files: Files },
): Promise<Report> {
  const first = await logDirectoryIn(named, components);
  const isOfAgent = isDataDirectory(named, first);
  const logs = [{ dir: first, path: '' }, ...(isOfAgent ? await otherLogsIn(named, components) : [])];
  const withJournal = await withJournalOf(first, components);
  const { sum } = await verifyEach(
    logs.map(({ dir, path }) => ({ path, verify: () => verifyLog({ dir, progress }, withJournal) })),
  );
  const damaged = isOfAgent ? await damagedFiles(named, components) : damageOf(withJournal.journal);
  return { dir: first, ...sum, isSound: sum.isSound && damaged.length === 0, findings: [...damaged, ...sum.findings] };
}

/** Checks all logs, also after a damaged one. */
async function verifyEach(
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

function damageOf(journal: StoredJournal | undefined): Finding[] {
  if (journal?.damage === undefined) return [];
  return [{ severity: 'damage', file: 'JOURNAL', message: `${journal.damage}, so this log may lack its last records` }];
}

/** Files that an agent keeps next to its log, such as `IDENTITY`. */
async function damagedFiles(dir: string, components: { readonly files: Files }): Promise<Finding[]> {
  // Loaded late: the agent's package takes longer to load than all others together.
  const { verifyDataDirectory } = await import('@commitlog/agent');
  const damaged = await verifyDataDirectory(dir, components);
  return damaged.map((file) => ({ severity: 'damage', ...file }));
}

function shown(bytes: number, allBytes: number): string {
  const percent = allBytes === 0 ? 100 : Math.floor((bytes / allBytes) * 100);
  return `verifying: ${size(bytes)} of ${size(allBytes)}, ${percent} %`;
}

function inWords(
  { isSound, findings, unusedCopies: unused = [], ...read }: Report,
  ms: number,
  isBackup: boolean,
): string {
  const damage = findings.filter(({ severity }) => severity === 'damage');
  const notes = findings.filter(({ severity }) => severity === 'note');
  const amount = `${some(read.segments, 'segment')}, ${some(read.batches, 'batch', 'batches')}, ${some(read.records, 'record')}, ${size(read.bytes)} in ${duration(ms)}`;
  return [
    isSound ? `sound: ${amount}; everything can be read as it was written\n` : `damaged: ${amount}\n`,
    ...damage.map((finding) => `damage  ${finding.file}: ${finding.message}\n`),
    ...notes.map((finding) => `note    ${finding.file}: ${finding.message}\n`),
    ...unused.map((copy) => `unused  ${copy}: a deleted log or an earlier copy, which backup --delete-copy removes\n`),
    ...(isBackup && !isSound ? [backupAdvice] : advice(damage)),
  ].join('');
}

function advice(damage: readonly Finding[]): string[] {
  if (damage.length === 0) return [];
  const lost = damage.flatMap(({ firstIndex = 1, lastIndex = 0 }) =>
    lastIndex < firstIndex ? [] : range(firstIndex, lastIndex),
  );
  const lines = ['\n'];
  if (lost.length > 0) {
    lines.push(
      `Unreadable: index ${lost.join(', ')}. Everything else can be read. Another copy of this log can fill the holes\n`,
      '(Log.mend of @commitlog/log); without one, restore the directory from a backup.\n',
    );
  }
  const until = lost.length > 0 ? 'then' : 'you have a sound copy';
  lines.push(`Keep the directory as it is until ${until}: nothing was changed, and nothing damaged is ever cut off.\n`);
  return lines;
}
