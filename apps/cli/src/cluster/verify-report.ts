import { replicasV1 } from '@commitlog/api';
import { sizeText } from '@commitlog/runtime/internal';
import { exitStatus } from '../errors.js';
import type { Result } from '../invocation.js';
import { count, range, some } from '../presentation/quantity.js';

interface Difference {
  readonly log: string;
  readonly start: number;
  /** The offset after the last record. */
  readonly end: number;
  readonly variants: readonly replicasV1.Variant[];
}

interface DamagedObject {
  readonly log: string;
  readonly start: number;
  /** The offset after the last record. */
  readonly end: number;
  readonly object: string;
  readonly message: string;
}

interface Omission {
  /** `null`: unknown logs. */
  readonly log: string | null;
  /** `null`: all nodes. */
  readonly node: string | null;
  readonly start: number;
  readonly reason: string;
}

/** Maximum number of logs that a line names. */
const namesMax = 5;

/** Collects the results of `cluster verify`. */
export class VerifyReport {
  #last = replicasV1.VerifyLogsResponse.fromPartial({});
  readonly #differences: Difference[] = [];
  readonly #omissions: Omission[] = [];
  readonly #missingObjects: { readonly log: string; readonly object: string }[] = [];
  /** Logs with one replica. */
  readonly #single: string[] = [];
  readonly #readsArchive: boolean;
  readonly #damagedObjects: DamagedObject[] = [];
  /** Archived records that were not downloaded. */
  readonly #unread: { readonly log: string; readonly records: number }[] = [];
  #intactRecords = 0;

  constructor({ readsArchive }: { readonly readsArchive: boolean } = { readsArchive: false }) {
    this.#readsArchive = readsArchive;
  }

  add(response: replicasV1.VerifyLogsResponse): void {
    if (!this.hasBegun && response.isCatalogUnconfirmed) this.#omitLogs('the newest logs: the catalog has no leader');
    this.#last = response;
    if (response.verified === undefined) return;
    const { log, nodes, differences, omissions, missingObjects, archive } = response.verified;
    if (archive !== undefined) this.#addArchive(log, archive);
    for (const object of missingObjects?.names ?? []) this.#missingObjects.push({ log, object });
    if (nodes.length === 1) this.#single.push(log);
    for (const { startOffset, endOffset, variants } of differences) {
      this.#differences.push({ log, start: Number(startOffset), end: Number(endOffset), variants });
    }
    for (const { node, startOffset, reason } of omissions) {
      this.#omissions.push({ log, node: node || null, start: Number(startOffset), reason });
    }
  }

  endEarly(reason: string): void {
    const { logsTotal, logsDone } = this.#last;
    this.#omitLogs(`${this.hasBegun ? some(logsTotal - logsDone, 'remaining log') : 'all logs'}: ${reason}`);
  }

  get hasBegun(): boolean {
    return this.#last.logsTotal > 0;
  }

  get progress(): string {
    const { logsDone, logsTotal, bytes, archiveBytes } = this.#last;
    const archived = archiveBytes === undefined ? '' : `, and ${sizeText(Number(archiveBytes))} of archives`;
    return `comparing: ${count(logsDone)} of ${some(logsTotal, 'log')} done, ${sizeText(Number(bytes))}${archived}`;
  }

  get status(): number {
    if (this.#differences.length + this.#missingObjects.length + this.#damagedObjects.length > 0)
      return exitStatus.negative;
    return this.#omissions.length > 0 ? exitStatus.unreached : exitStatus.done;
  }

  get result(): Result {
    const [logs, records, bytes] = [this.#last.logsDone, Number(this.#last.records), Number(this.#last.bytes)];
    const [differences, notCompared] = [byLog(this.#differences), byLog(this.#omissions)];
    const singleReplica = [...this.#single].sort();
    const missingObjects = byLog(this.#missingObjects);
    const lines = [
      ...differences.map(differenceLine),
      ...missingObjects.map(({ log, object }) => `missing in the archive of ${log}: ${object}`),
      ...byLog(this.#damagedObjects).map(damageLine),
      ...omissionLines(notCompared),
      ...(singleReplica.length > 0 ? [`only one replica, so nothing to compare: ${abridged(singleReplica)}`] : []),
      ...this.#archiveLines,
      `compared ${some(records, 'record')} (${sizeText(bytes)}) in ${some(logs, 'log')}: ${this.#verdict}`,
    ];
    const json = { logs, records, bytes, differences, notCompared, singleReplica, ...this.#archiveJson };
    return { json: missingObjects.length === 0 ? json : { ...json, missingObjects }, text: `${lines.join('\n')}\n` };
  }

  get #verdict(): string {
    const differing = new Set(this.#differences.map(({ log }) => log)).size;
    if (differing > 0) return `the replicas of ${some(differing, 'log')} differ`;
    if (this.#missingObjects.length > 0) return 'archived records are missing';
    if (this.#damagedObjects.length > 0) return 'archived records are missing or damaged';
    if (this.#omissions.length > 0) return 'no differences, but the comparison is incomplete';
    return this.#unread.length > 0 ? 'no differences, but archived records were not read' : 'no differences';
  }

  get #archiveLines(): readonly string[] {
    const { archiveBytes } = this.#last;
    const lines = [];
    if (archiveBytes !== undefined) {
      lines.push(`intact in archives: ${some(this.#intactRecords, 'record')} (${sizeText(Number(archiveBytes))})`);
    }
    if (this.#unread.length === 0) return lines;
    const total = this.#unread.reduce((sum, { records }) => sum + records, 0);
    const logs = abridged(byLog(this.#unread).map(({ log }) => log));
    const advice = this.#readsArchive ? '' : '. To read them, add --archive';
    return [...lines, `not read: ${some(total, 'archived record')} of ${logs}${advice}`];
  }

  get #archiveJson(): object {
    if (!this.#readsArchive && this.#unread.length === 0) return {};
    const [intactRecords, bytes] = [this.#intactRecords, Number(this.#last.archiveBytes ?? 0)];
    return { archive: { intactRecords, bytes, damaged: byLog(this.#damagedObjects), notRead: byLog(this.#unread) } };
  }

  #addArchive(log: string, { intactRecords, unreadRecords, damaged }: replicasV1.VerifiedArchive): void {
    this.#intactRecords += Number(intactRecords);
    if (unreadRecords > 0n) this.#unread.push({ log, records: Number(unreadRecords) });
    for (const { startOffset, endOffset, url, message } of damaged) {
      this.#damagedObjects.push({ log, start: Number(startOffset), end: Number(endOffset), object: url, message });
    }
  }

  #omitLogs(reason: string): void {
    this.#omissions.push({ log: null, node: null, start: 0, reason });
  }
}

function differenceLine({ log, start, end, variants }: Difference): string {
  const sides = variants.map(({ nodes, isMissing }) => `${nodes.join(', ')}${isMissing ? ' (missing)' : ''}`);
  return `different: ${log}, ${offsets(start, end)}: ${sides.join(' versus ')}`;
}

function damageLine({ log, start, end, message }: DamagedObject): string {
  return `damaged in the archive of ${log}, ${offsets(start, end)}: ${message}`;
}

function offsets(start: number, end: number): string {
  return `${end - start === 1 ? 'offset' : 'offsets'} ${range(start, end - 1)}`;
}

/** One line for each node and reason: a node that is down concerns thousands of logs. */
function omissionLines(omissions: readonly Omission[]): readonly string[] {
  const logsByCause = new Map<string, string[]>();
  for (const { log, node, start, reason } of omissions) {
    const cause = `not compared${node === null ? '' : ` on ${node}`}: ${reason}`;
    const logs = logsByCause.get(cause) ?? [];
    if (log !== null) logs.push(start === 0 ? log : `${log} from offset ${count(start)}`);
    logsByCause.set(cause, logs);
  }
  return Array.from(logsByCause, ([cause, logs]) => (logs.length === 0 ? cause : `${cause} (${abridged(logs)})`));
}

function abridged(names: readonly string[]): string {
  const more = names.length - namesMax;
  return `${names.slice(0, namesMax).join(', ')}${more > 0 ? ` and ${count(more)} more` : ''}`;
}

function byLog<T extends Pick<Omission, 'log'>>(findings: readonly T[]): readonly T[] {
  return [...findings].sort((one, other) => (one.log ?? '').localeCompare(other.log ?? '', 'en'));
}
