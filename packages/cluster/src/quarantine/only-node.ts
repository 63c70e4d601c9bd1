import { membersOf, nodeOf } from '@commitlog/raft';
import { storedConfiguration } from '@commitlog/replicated-log';
import type { Files } from '@commitlog/runtime';
import { readIdentity } from '../identity/data-directory.js';
import type { QuarantineFinding } from './findings.js';

/**
 * Whether a node in quarantine has no other node from which it could copy its data. An older copy
 * may know none, but then another node has made the finding.
 */
export async function isOnlyNode(
  dir: string,
  findings: readonly QuarantineFinding[],
  { files }: { readonly files: Files },
): Promise<boolean> {
  if (findings.length === 0 || !findings.every(({ isJournalLoss }) => isJournalLoss)) return false;
  const members = await storedConfiguration(`${dir}/logs/default`, files);
  const self = (await readIdentity(dir, { files }))?.nodeId;
  return members !== undefined && [...membersOf(members)].every((member) => nodeOf(member) === self);
}
