import { ApiError } from '@commitlog/api';
import { sleep } from '@commitlog/runtime';
import { type SyncReport, SyncSurvey, type SyncSurveyComponents } from './sync-survey.js';

interface InSyncReplicasComponents extends SyncSurveyComponents {
  /** The groups in which a node votes, and which a leader should have reported but has not. */
  readonly unconfirmedOn: (node: string, report: SyncReport) => Promise<ReadonlySet<string>>;
}

const timeoutMsDefault = 2000;
/** A shared report is renewed after `renewMs`, and used until `ageMsMax`. */
const shared = { renewMs: 2000, ageMsMax: 5000, waitMsMax: 300, timeoutMs: 4000 };

/** Which replicas of the cluster are in sync. It asks the leaders only on demand. */
export class InSyncReplicas {
  readonly #with: InSyncReplicasComponents;
  #latest: { readonly report: SyncReport; readonly atMs: number } | undefined;
  #renewal: Promise<SyncReport> | undefined;

  constructor(components: InSyncReplicasComponents) {
    this.#with = components;
  }

  /** Asks all nodes now. @param timeoutMs for the answer of each node */
  async current(timeoutMs: number = timeoutMsDefault): Promise<SyncSurvey> {
    const survey = new SyncSurvey({ timeoutMs }, this.#with);
    await survey.askAll();
    return survey;
  }

  /**
   * A report of the last seconds, which frequent callers share. A silent node must not hold up
   * clients, so the first report after a pause lacks the answers that are late.
   */
  async recent(): Promise<SyncReport> {
    const latest = this.#latest;
    const ageMs = this.#with.clock.monotonicMs() - (latest?.atMs ?? 0);
    if (latest !== undefined && ageMs < shared.renewMs) return latest.report;
    this.#renewal ??= this.#renew();
    return latest !== undefined && ageMs < shared.ageMsMax ? latest.report : await this.#renewal;
  }

  /**
   * The nodes with a replica that is behind. While answers are late, the last complete report still
   * counts. Otherwise a node with a congested link would find no fault with itself.
   */
  async recentlyBehind(): Promise<readonly string[]> {
    const { outOfSync } = await this.recent();
    return [...new Set([...outOfSync, ...(this.#latest?.report.outOfSync ?? [])])];
  }

  /**
   * @throws ApiError `FAILED_PRECONDITION` if a group needs this node because another is behind, or
   * if no leader says whether it does
   */
  async requireDispensable(node: string): Promise<void> {
    const survey = await this.current();
    await this.#requireReports(node, survey);
    const { groups } = survey;
    const behind = new Set(groups.flatMap(({ needed, outOfSync }) => (needed.includes(node) ? outOfSync : [])));
    if (behind.size === 0) return;
    const message = `without "${node}", some logs would stop, because their replicas on ${[...behind].join(' and ')} are not in sync: \`commitlog cluster status\` names the cause. Repair that first, or use \`commitlog cluster remove ${node} --force\``;
    throw new ApiError('FAILED_PRECONDITION', message, { metadata: { node } });
  }

  async #requireReports(node: string, report: SyncReport): Promise<void> {
    const { nodes, unconfirmedOn } = this.#with;
    // No group can count on a node that is down.
    if (!nodes().includes(node)) return;
    const awaited = await unconfirmedOn(node, report);
    if (awaited.size === 0) return;
    await report.waitFor(awaited);
    // Logs may have been created or deleted meanwhile.
    const left = await unconfirmedOn(node, report);
    if (![...awaited].some((group) => left.has(group))) return;
    const message = `some logs may stop without "${node}", because no leader has confirmed that their other replicas are in sync. Try again when \`commitlog cluster status\` has confirmed them, or use \`commitlog cluster remove ${node} --force\``;
    throw new ApiError('FAILED_PRECONDITION', message, { metadata: { node } });
  }

  async #renew(): Promise<SyncReport> {
    const { clock } = this.#with;
    const report = new SyncSurvey(shared, this.#with);
    const answered = new AbortController();
    void report.askAll().then(() => {
      this.#latest = { report, atMs: clock.monotonicMs() };
      this.#renewal = undefined;
      answered.abort();
    });
    await sleep(shared.waitMsMax, clock, answered.signal);
    return report;
  }
}
