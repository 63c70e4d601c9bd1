import { SideFile } from '@commitlog/replicated-log';
import { type Files, removeIfThere } from '@commitlog/runtime';
import { AgentError } from '../errors.js';
import type { NodeGroup } from '../identity/data-directory.js';

/** The data that a finding is about. */
export type Suspect = {
  /** Of the data directory, or of the replica. */
  readonly storageId: string;
} & (
  | /** The whole directory is an older copy, or like one. It has reached the generation `count`. */
  { readonly scope: 'directory'; readonly count: number }
  /** A replica conflicts with its leader. */
  | { readonly scope: NodeGroup }
  /** The same for another log, or a carrier, with the id `log`. */
  | { readonly scope: 'log'; readonly log: string }
);

/** A reason why a node keeps some of its data out of the cluster. */
export type QuarantineFinding = Suspect & {
  readonly id: string;
  readonly foundMs: number;
  /** What was found, for people. */
  readonly message: string;
  /** Set if the journal is missing or damaged. Otherwise another node has shown it. */
  readonly isJournalLoss?: true;
};

/** A log with a replica in a directory that is in quarantine as a whole. */
export interface QuarantinedLog {
  readonly name: string;
  /** The offset after its last record on this node; missing if the replica cannot be read. */
  readonly endOffset?: number;
  readonly hasOtherReplica: boolean;
}

/** `discard`: set the data aside, and copy it from other nodes. `accept`: use it as it is. */
export type QuarantineAction = 'discard' | 'accept';

/** A finding, and the operator's decision if the node has not carried it out yet. */
export type DecidedFinding = QuarantineFinding & { readonly action?: QuarantineAction };

interface Components {
  readonly files: Files;
}

// Only the node writes the first two files, and only the command writes the third. So the command
// needs no lock, and works while the node runs.
const findingsIn = (dir: string, files: Files): SideFile => new SideFile(dir, 'QUARANTINE', files);
const logsIn = (dir: string, files: Files): SideFile => new SideFile(dir, 'QUARANTINE-LOGS', files);
const decisionIn = (dir: string, files: Files): SideFile => new SideFile(dir, 'QUARANTINE-DECISION', files);

/**
 * Returns what is in quarantine in a data directory. The node may be running.
 *
 * @throws AgentError `quarantined` if the list is damaged
 */
export async function readQuarantine(dir: string, { files }: Components): Promise<readonly DecidedFinding[]> {
  const file = findingsIn(dir, files);
  if (!(await file.exists())) return [];
  const content = await file.load();
  if (content === undefined) {
    // The node has ended its quarantine meanwhile.
    if (!(await file.exists())) return [];
    const message = `${file.path} is damaged, so it is unknown which data is in quarantine: remove the file while all other nodes run, and this node checks its data again`;
    throw new AgentError('quarantined', message);
  }
  const actions = await readDecision(dir, { files });
  const findings: readonly QuarantineFinding[] = JSON.parse(`${content}`);
  return findings.map((finding) => ({ ...finding, ...(finding.id in actions && { action: actions[finding.id]! }) }));
}

/**
 * Decides about everything that is in quarantine now. The node carries it out within seconds, or at
 * its next start. Later findings need another decision.
 */
export async function decideQuarantine(
  dir: string,
  action: QuarantineAction,
  { files }: Components,
): Promise<readonly DecidedFinding[]> {
  const findings = await readQuarantine(dir, { files });
  const actions = Object.fromEntries(findings.map(({ id }) => [id, action]));
  if (findings.length > 0) await decisionIn(dir, files).save(Buffer.from(JSON.stringify(actions)));
  return findings.map((finding) => ({ ...finding, action }));
}

/** The actions by the ids of their findings. */
export async function readDecision(dir: string, { files }: Components): Promise<Record<string, QuarantineAction>> {
  return JSON.parse(`${(await decisionIn(dir, files).load()) ?? '{}'}`);
}

/** `undefined` unless the node has listed them, which it does when it starts. */
export async function readQuarantinedLogs(
  dir: string,
  { files }: Components,
): Promise<readonly QuarantinedLog[] | undefined> {
  const content = await logsIn(dir, files).load();
  return content && JSON.parse(`${content}`);
}

export async function saveQuarantinedLogs(
  dir: string,
  logs: readonly QuarantinedLog[],
  { files }: Components,
): Promise<void> {
  await logsIn(dir, files).save(Buffer.from(`${JSON.stringify(logs)}\n`));
}

export async function saveFindings(
  dir: string,
  findings: readonly QuarantineFinding[],
  { files }: Components,
): Promise<void> {
  const file = findingsIn(dir, files);
  if (findings.length > 0) return await file.save(Buffer.from(`${JSON.stringify(findings)}\n`));
  for (const each of [logsIn(dir, files), file, decisionIn(dir, files)]) await removeIfThere(files, each.path);
  await files.syncDirectory(dir);
}
