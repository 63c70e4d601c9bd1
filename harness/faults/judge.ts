import { Checker } from '../load/checker.js';
import { Ledger, type Numbered } from '../load/ledger.js';
import type { Append, Consumed, Digest, HistoryEvent, Produced, Read, Stored } from './history.js';

/** The number of faults in a history, and descriptions of the first ones. */
export interface Judgement {
  readonly acknowledged: number;
  /** Acknowledged records that are not at their offset on every node. */
  readonly lost: number;
  /** Records that are on a node more than once. */
  readonly duplicated: number;
  /** Records after others that were appended later, and reads out of order or with gaps. */
  readonly reordered: number;
  /** Records on a node that no client appended, or whose append was refused. */
  readonly invented: number;
  /** Logs with gaps, and logs that differ from the first node's. */
  readonly diverged: number;
  /** Reads that differ from the record at that offset. */
  readonly misread: number;
  /** Places at which a consumer group has left out records. */
  readonly skipped: number;
  readonly passed: boolean;
  readonly problems: readonly string[];
}

type Fault = 'lost' | 'duplicated' | 'reordered' | 'invented' | 'diverged' | 'misread' | 'skipped';

const problemsMax = 20;
const outcomes = { acknowledged: 'acknowledged', unknown: 'optional', 'not-applied': 'refused' } as const;

class Findings {
  readonly counts: Record<Fault, number> = {
    lost: 0,
    duplicated: 0,
    reordered: 0,
    invented: 0,
    diverged: 0,
    misread: 0,
    skipped: 0,
  };
  readonly problems: string[] = [];

  add(fault: Fault, sentence: string): void {
    this.counts[fault] += 1;
    if (this.problems.length < problemsMax) this.problems.push(`${fault}: ${sentence}`);
  }
}

/** One node's records, in order. */
interface NodeLog {
  readonly node: string;
  readonly records: Stored[];
}

/**
 * Checks that every acknowledged record is on all nodes exactly once and in order, and that there
 * are no other records.
 *
 * @throws Error if the history has no acknowledged appends or no logs, and so proves nothing
 */
export function judge(history: Iterable<HistoryEvent>): Judgement {
  const appends: Append[] = [];
  const reads: Read[] = [];
  const produced: Produced[] = [];
  const consumed: Consumed[] = [];
  const digests: Digest[] = [];
  const logs = new Map<string, NodeLog>();
  const findings = new Findings();
  for (const event of history) {
    if (event.kind === 'append') appends.push(event);
    else if (event.kind === 'read') reads.push(event);
    else if (event.kind === 'produced') produced.push(event);
    else if (event.kind === 'consumed') consumed.push(event);
    else if (event.kind === 'digest') digests.push(event);
    else if (logs.has(event.node)) logs.get(event.node)!.records.push(event);
    else logs.set(event.node, { node: event.node, records: [event] });
  }
  const awaited = appends.filter((append) => append.outcome === 'acknowledged');
  const acknowledged = [...awaited, ...produced];
  if (acknowledged.length === 0) throw new Error('expected a history with at least one acknowledged append');
  if (logs.size === 0) throw new Error('expected a history with the log of at least one node');
  const all = [...logs.values()];
  checkRecords([...appends, ...produced], all, findings);
  findDiverged(all, digests, findings);
  findReordered(awaited, findings);
  judgeReads(reads, all[0]!, findings);
  judgeGroups(consumed, all[0]!, findings);
  const { counts, problems } = findings;
  const passed = Object.values(counts).every((count) => count === 0);
  return { acknowledged: acknowledged.length, ...counts, passed, problems };
}

/** Lost, duplicated and invented records, and those of a producer that are out of order. */
function checkRecords(sent: readonly (Append | Produced)[], logs: readonly NodeLog[], findings: Findings): void {
  const ledger = new Ledger();
  const numbered = new Map<string, Numbered>();
  for (const event of sent) {
    // Awaited appends have no order of their own, because `findReordered` judges them by time.
    const record =
      event.kind === 'produced' ? { key: event.client, number: event.number } : { key: event.value, number: 0 };
    numbered.set(event.value, record);
    ledger.note(record, event.kind === 'produced' ? 'acknowledged' : outcomes[event.outcome]);
  }
  for (const log of logs) {
    const checker = new Checker(ledger);
    for (const { offset, value } of log.records) {
      const fault = checker.note(numbered.get(value) ?? { key: value, number: -1 });
      if (fault !== undefined) findings.add(fault, `${value} at ${offset} on ${log.node}`);
    }
    for (const event of sent) {
      if (event.kind === 'append' && event.outcome !== 'acknowledged') continue;
      const { value, offset } = event;
      const isThere = checker.has(numbered.get(value)!);
      if (isThere && (offset === undefined || valueAt(log, offset) === value)) continue;
      const place = isThere ? 'elsewhere' : 'not';
      findings.add('lost', `${value} was acknowledged at ${offset ?? 'some offset'}, but is ${place} on ${log.node}`);
    }
  }
}

function valueAt({ records }: NodeLog, offset: number): string | undefined {
  return records[offset - records[0]!.offset]?.value;
}

function findDiverged([first, ...others]: readonly NodeLog[], digests: readonly Digest[], findings: Findings): void {
  const logs = [first!, ...others];
  for (const { node, records } of logs) {
    const gap = records.findIndex(({ offset }, at) => at > 0 && offset !== records[at - 1]!.offset + 1);
    if (gap !== -1)
      findings.add('diverged', `on ${node} offset ${records[gap]!.offset} follows ${records[gap - 1]!.offset}`);
  }
  for (const { node, records } of others) {
    const at = records.findIndex((record, each) => !isSame(record, first!.records[each]));
    const isShorter = records.length !== first!.records.length;
    if (at === -1 && !isShorter) continue;
    const place = at === -1 ? 'in length' : `from offset ${records[at]!.offset}`;
    findings.add('diverged', `the logs of ${first!.node} and ${node} differ ${place}`);
  }
  for (const { node, sha256 } of digests) {
    if (sha256 !== digests[0]!.sha256) findings.add('diverged', `the bytes of ${digests[0]!.node} and ${node} differ`);
  }
}

function isSame(one: Stored, other: Stored | undefined): boolean {
  return other !== undefined && one.offset === other.offset && one.value === other.value;
}

/** An append that started after another one was acknowledged must have a higher offset. */
function findReordered(
  acknowledged: readonly Extract<Append, { outcome: 'acknowledged' }>[],
  findings: Findings,
): void {
  const byStart = acknowledged.toSorted((one, other) => one.startMs - other.startMs);
  const byEnd = acknowledged.toSorted((one, other) => one.endMs - other.endMs);
  let ended = 0;
  let last: (typeof byEnd)[number] | undefined;
  for (const append of byStart) {
    for (; byEnd[ended]!.endMs < append.startMs; ended += 1) {
      if (last === undefined || byEnd[ended]!.offset > last.offset) last = byEnd[ended];
    }
    if (last !== undefined && last.offset >= append.offset) {
      const [behind, before] = [`${last.value} at ${last.offset}`, `${append.value} at ${append.offset}`];
      findings.add('reordered', `${behind} was acknowledged before the append of ${before} started`);
    }
  }
}

/** A group may receive a record again, but none before all earlier ones, and all in the end. */
function judgeGroups(consumed: readonly Consumed[], log: NodeLog, findings: Findings): void {
  const nextOf = new Map<string, number>();
  for (const { group, offset, value } of consumed) {
    const next = nextOf.get(group) ?? log.records[0]!.offset;
    if (offset > next) findings.add('skipped', `group ${group} received ${offset} before ${next}`);
    nextOf.set(group, Math.max(next, offset + 1));
    const there = valueAt(log, offset) ?? 'no record';
    if (there === value) continue;
    findings.add('misread', `group ${group} received ${value} at ${offset}, where the log has ${there}`);
  }
  for (const [group, next] of nextOf) {
    if (next <= log.records.at(-1)!.offset) findings.add('skipped', `group ${group} never received ${next}`);
  }
}

/** A reader must receive every record of the log, in order. */
function judgeReads(reads: readonly Read[], { records }: NodeLog, findings: Findings): void {
  const start = records[0]?.offset ?? 0;
  const lastOf = new Map<string, number>();
  for (const { reader, offset, value } of reads) {
    const last = lastOf.get(reader);
    if (last !== undefined && offset !== last + 1)
      findings.add('reordered', `reader ${reader} received ${offset} after ${last}`);
    lastOf.set(reader, offset);
    // Trimmed records cannot be compared.
    if (offset < start) continue;
    const there = records[offset - start]?.value;
    if (there !== value)
      findings.add(
        'misread',
        `reader ${reader} received ${value} at ${offset}, where the log has ${there ?? 'no record'}`,
      );
  }
}
