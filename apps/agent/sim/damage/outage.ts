import { defaultLog } from '@commitlog/api';
import type { QuarantinedLog } from '@commitlog/cluster';
import type { AcknowledgedRecord, Survey, TrackedLog } from './tracked-log.js';

/** One power cut, and what the nodes have reported after it. */
export interface Outage {
  /** Number of nodes in the cluster, of those that lost power, and of damaged journals. */
  readonly nodes: number;
  readonly cut: number;
  readonly damaged: number;
  /** When the first node lost power. */
  readonly cutMs: number;
  /** The records that were acknowledged until then are synced in their segments. */
  readonly syncedMs: number;
  /** The logs that were moving out of their carriers. */
  readonly moving: readonly TrackedLog[];
  /** Whether logs with one replica were changing their nodes. */
  readonly isRelocating: boolean;
  /** The list of each node that went into quarantine because of its journal. */
  readonly reports: readonly (readonly QuarantinedLog[])[];
}

/** The loss of the records of this time may look like a torn write. */
const tornMs = 1000;

/** Whether the damage has spared too few replicas of a log, or its only one may be damaged. */
export function mayShorten({ nodes, damaged }: Outage, { name, init }: TrackedLog): boolean {
  return name !== defaultLog && 2 * damaged > Math.min(nodes, init.replicas);
}

/** Whether a node may have taken the damage for a torn write, and may decide where the log ends. */
export function mayBeTorn(outage: Outage, log: TrackedLog): boolean {
  // If all nodes lose power, a follower may never get the last committed records.
  const mayDecide = mayShorten(outage, log) || (outage.cut === outage.nodes && log.name !== defaultLog);
  return mayDecide && outage.reports.length < outage.damaged;
}

/** Whether no leader of a log can be elected without a replica that was accepted. */
export function needsAccepted(outage: Outage, log: TrackedLog): boolean {
  if (log.name === defaultLog || mayChangeNode(outage, log)) return false;
  const listed = outage.reports.flat().filter(({ name }) => name === log.name);
  return 2 * listed.length > outage.nodes || listed.some(({ hasOtherReplica }) => !hasOtherReplica);
}

/** The former node may still list such a log as its own, although it continues on the new one. */
function mayChangeNode({ isRelocating }: Outage, { init }: TrackedLog): boolean {
  return isRelocating && init.replicas === 1;
}

/** Compares what a log has after an outage with what it must have. */
export function brokenRule(
  outage: Outage,
  log: TrackedLog,
  { endOffset, lost }: Survey,
): { readonly rule: string; readonly what: string } | undefined {
  const listed = outage.reports.flat().filter(({ name }) => name === log.name);
  const ends = `it ends at ${endOffset}, and is listed as ${JSON.stringify(listed)}`;
  for (const record of lost) {
    const rule = ruleAgainstLoss(record, { outage, log, listed });
    if (rule !== undefined) return { rule, what: `offset ${record.offset} is gone: ${ends}` };
  }
  if (mayChangeNode(outage, log)) return undefined;
  const isWrong = listed.some((each) => !each.hasOtherReplica && each.endOffset !== endOffset);
  return isWrong ? { rule: 'a node in quarantine tells where its logs end', what: ends } : undefined;
}

/** @returns `undefined` if the record may be lost */
function ruleAgainstLoss(
  { offset, acknowledgedMs }: AcknowledgedRecord,
  { outage, log, listed }: { outage: Outage; log: TrackedLog; listed: readonly QuarantinedLog[] },
): string | undefined {
  if (outage.damaged === 0 || acknowledgedMs > outage.cutMs + tornMs) return 'nothing lost';
  if (acknowledgedMs <= outage.syncedMs) return 'synced records survive the journal';
  if (mayBeTorn(outage, log) && acknowledgedMs >= outage.cutMs - tornMs) return undefined;
  if (!mayShorten(outage, log)) return 'nothing lost';
  return listed.some(({ endOffset = 0 }) => endOffset <= offset) ? undefined : 'a loss is reported';
}
