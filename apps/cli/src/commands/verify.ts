import { type Finding, LogError, type Verification, type VerifySettings, verifyLog } from '@commitlog/log';
import type { Files } from '@commitlog/runtime';
import type { Command } from 'commander';
import { checkContents, withLogNames } from '../backup/backup-check.js';
import { directoriesIn, directoryOf, salvageContents } from '../backup/backup-contents.js';
import { exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { isDataDirectory, type LogPlace, logDirectoryIn, otherLogsIn } from '../log-directory.js';
import { Progress } from '../presentation/progress.js';
import { duration, range, size, some } from '../presentation/quantity.js';

const backupAdvice = `
Nothing was changed. To copy damaged records from the cluster again, run commitlog backup --repair.
Without the cluster, commitlog restore --skip-damaged restores the rest.
`;

export function verifyCommand(parent: Command, invocation: Invocation): void {
  const { world, pathOf } = invocation;
  parent
    .command('verify')
    .description('check every byte of a log on disk, or of a backup; changes nothing')
    .argument('<dir>', 'directory of a log or a backup, or data directory of an agent; the agent must be stopped')
    .action(async (named: string) => {
      const dir = pathOf(named);
      const startedMs = world.clock.monotonicMs();
      const progress = new Progress(world.err, world.clock);
      const onProgress = (bytes: number, allBytes: number): void => progress.show(() => shown(bytes, allBytes));
      const contents = await salvageContents(dir, world);
      const isBackup = contents !== undefined;
      const checked = isBackup ? dir : await logDirectoryIn(dir, world);
      const isOfAgent = isDataDirectory(dir, checked);
      const places = isBackup
        ? (await directoriesIn(dir, world)).map((name) => ({ dir: directoryOf(dir, name), path: `logs/${name}/` }))
        : [{ dir: checked, path: '' }, ...(isOfAgent ? await otherLogsIn(dir, world) : [])];
      const { sum: log, byDir } = await verifyEach(places, onProgress, world).finally(() => progress.end());
      const listed = isBackup ? await checkContents({ ...contents, dir }, byDir, world) : { findings: [], records: 0 };
      const damaged = [...(isOfAgent ? await damagedFiles(dir, world) : []), ...listed.findings];
      const verification = {
        ...log,
        records: log.records + listed.records,
        isSound: log.isSound && damaged.length === 0,
        findings: [...damaged, ...(isBackup ? withLogNames(log.findings, contents) : log.findings)],
      };
      const ms = world.clock.monotonicMs() - startedMs;
      const report = { dir: checked, ...verification, ms };
      invocation.print({ json: report, text: inWords(verification, ms, isBackup) });
      if (!verification.isSound) invocation.status = exitStatus.negative;
    });
}

/** Checks all logs, also after a damaged one. */
async function verifyEach(
  places: readonly LogPlace[],
  progress: NonNullable<VerifySettings['progress']>,
  components: { readonly files: Files },
): Promise<{ readonly sum: Verification; readonly byDir: ReadonlyMap<string, Verification> }> {
  const byDir = new Map<string, Verification>();
  let sum: Verification = { isSound: true, findings: [], segments: 0, batches: 0, records: 0, bytes: 0 };
  for (const { dir, path } of places) {
    const log = await verifyLog({ dir, progress }, components).catch((error: unknown) => {
      if (places.length === 1) throw error;
      return unreadableLog(error);
    });
    byDir.set(dir, log);
    sum = {
      isSound: sum.isSound && log.isSound,
      findings: [...sum.findings, ...log.findings.map((found) => ({ ...found, file: `${path}${found.file}` }))],
      segments: sum.segments + log.segments,
      batches: sum.batches + log.batches,
      records: sum.records + log.records,
      bytes: sum.bytes + log.bytes,
    };
  }
  return { sum, byDir };
}

/** The result for a log that cannot be checked, because its manifest is damaged or missing. */
function unreadableLog(error: unknown): Verification {
  if (!(error instanceof LogError) || !['corrupt', 'wrong-directory'].includes(error.code)) throw error;
  const { message } = error;
  const findings: readonly Finding[] = [{ severity: 'damage', file: 'MANIFEST', message }];
  return { isSound: false, findings, segments: 0, batches: 0, records: 0, bytes: 0 };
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

function inWords({ isSound, findings, ...read }: Verification, ms: number, isBackup: boolean): string {
  const damage = findings.filter(({ severity }) => severity === 'damage');
  const notes = findings.filter(({ severity }) => severity === 'note');
  const amount = `${some(read.segments, 'segment')}, ${some(read.batches, 'batch', 'batches')}, ${some(read.records, 'record')}, ${size(read.bytes)} in ${duration(ms)}`;
  return [
    isSound ? `sound: ${amount}; everything can be read as it was written\n` : `damaged: ${amount}\n`,
    ...damage.map((finding) => `damage  ${finding.file}: ${finding.message}\n`),
    ...notes.map((finding) => `note    ${finding.file}: ${finding.message}\n`),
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
