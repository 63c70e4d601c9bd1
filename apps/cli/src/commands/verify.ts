import { verifyBackup } from '@commitlog/backup';
import { isDataDirectory, logDirectoryIn, verifyEach } from '@commitlog/backup/internal';
import { type Finding, type Verification, type VerifySettings, verifyLog } from '@commitlog/log';
import type { Files } from '@commitlog/runtime';
import { shellWord, sizeText } from '@commitlog/runtime/internal';
import type { Command } from 'commander';
import { type PlaceOptions, placeOf, requireBucketForFlags, withPlaceOptions } from '../backup/place-options.js';
import { exitStatus } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { journalOf, otherLogsIn } from '../log-directory.js';
import { Progress } from '../presentation/progress.js';
import { duration, range, some } from '../presentation/quantity.js';

type OnProgress = NonNullable<VerifySettings['progress']>;

interface Report extends Verification {
  readonly dir: string;
  /** What `backup --delete-copy` accepts. */
  readonly unusedCopies?: readonly string[];
}

const backupAdvice = (dir: string): string => `
Nothing was changed. To copy damaged records from the cluster again, run \`commitlog backup ${shellWord(dir)} --repair\`.
Without the cluster, \`commitlog restore ${shellWord(dir)} DIR --node-id ID --skip-damaged\` restores the rest.
`;

export function verifyCommand(parent: Command, invocation: Invocation): void {
  const { world } = invocation;
  withPlaceOptions(parent.command('verify'))
    .description('check every byte of a log on disk, or of a backup; changes nothing')
    .argument(
      '<dir>',
      'directory of a log or a backup, s3://BUCKET/PREFIX, or data directory of a node; the node must be stopped',
    )
    .action(async (named: string, options: PlaceOptions) => {
      requireBucketForFlags([named], options);
      const place = await placeOf(named, options, invocation);
      const startedMs = world.clock.monotonicMs();
      const progress = new Progress(world.err, world.clock);
      const onProgress = (bytes: number, allBytes: number): void => progress.show(() => shown(bytes, allBytes));
      const names = place.isLocal ? await world.files.list(place.name).catch((): string[] => []) : undefined;
      const isBackup = names === undefined || names.some((name) => ['BACKUP.json', 'LOG.json'].includes(name));
      const verifying: Promise<Report> = isBackup
        ? verifyBackup(place, onProgress).then((verified) => ({ dir: place.name, ...verified }))
        : verifyDirectory(place.name, onProgress, world);
      const report = await verifying.finally(() => progress.end());
      const ms = world.clock.monotonicMs() - startedMs;
      invocation.print({ json: { ...report, ms }, text: inWords(report, ms, isBackup) });
      if (!report.isSound) invocation.status = exitStatus.negative;
    });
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
  const { journal, loss } = await journalOf(first, components);
  const withJournal = { files: components.files, journal };
  const { sum } = await verifyEach(
    logs.map(({ dir, path }) => ({ path, verify: () => verifyLog({ dir, progress }, withJournal) })),
  );
  const damaged = isOfAgent ? await damagedFiles(named, components) : ofJournal('damage', loss);
  const skipped = ofJournal('note', journal?.skipped && `not checked or applied: ${journal.skipped}`);
  const findings = [...damaged, ...skipped, ...sum.findings];
  return { dir: first, ...sum, isSound: sum.isSound && damaged.length === 0, findings };
}

function ofJournal(severity: Finding['severity'], message: string | undefined): Finding[] {
  return message === undefined ? [] : [{ severity, file: 'JOURNAL', message }];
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
  return `verifying: ${sizeText(bytes)} of ${sizeText(allBytes)}, ${percent} %`;
}

function inWords(
  { isSound, findings, unusedCopies: unused = [], ...read }: Report,
  ms: number,
  isBackup: boolean,
): string {
  const damage = findings.filter(({ severity }) => severity === 'damage');
  const notes = findings.filter(({ severity }) => severity === 'note');
  const amount = `${some(read.segments, 'segment')}, ${some(read.batches, 'batch', 'batches')}, ${some(read.records, 'record')}, ${sizeText(read.bytes)} in ${duration(ms)}`;
  return [
    isSound ? `sound: ${amount}; everything can be read as it was written\n` : `damaged: ${amount}\n`,
    ...damage.map((finding) => `damage  ${finding.file}: ${finding.message}\n`),
    ...notes.map((finding) => `note    ${finding.file}: ${finding.message}\n`),
    ...unused.map(
      (copy) => `unused  ${copy}: a deleted log or an earlier copy, which at most earlier restore points need\n`,
    ),
    ...(isBackup && !isSound ? [backupAdvice(read.dir)] : advice(damage)),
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
