import { type CommitHints, type MemberId, memberId } from '@commitlog/raft';
import { Reserve } from '@commitlog/replicated-log';
import { type Timer, Wakeup } from '@commitlog/runtime';
import { shellArgument } from '@commitlog/runtime/internal';
import type { Alarm } from '../alarms.js';
import { type DataDirectory, newId, storageIdIn } from '../identity/data-directory.js';
import { Generations, type GenerationsComponents } from '../identity/generations.js';
import {
  hasNamedLogs,
  listSetAside,
  setAsidePath,
  setDirectoryAside,
  setJournalAside,
  setMemberAside,
  setReplicaAside,
} from '../identity/set-aside.js';
import { AcceptedMark } from './accepted-mark.js';
import { CommitFile } from './commit-file.js';
import {
  type QuarantinedLog,
  type QuarantineFinding,
  readDecision,
  readQuarantine,
  type Suspect,
  saveFindings,
  saveQuarantinedLogs,
} from './findings.js';

/** How often a node looks for an operator's decision, while it needs one. */
export const decisionEveryMs = 1000;
/** Maximum number of logs in one line of the node's log. */
const loggedMax = 100;
export const seeQuarantineDocs = 'See "A node was started from an older copy" in docs/recover.md';

/**
 * Keeps data that is an older copy, or that conflicts with its leader, out of the cluster until
 * an operator decides. A node cannot run without its directory, `default` or `system`. It runs
 * without the replicas of other logs.
 */
export class Quarantine {
  /** Recognises an older copy. */
  readonly generations: Generations;
  /** Lets Raft recognise a conflict. */
  readonly commits: Required<CommitHints> = {
    get: (group, member) => this.#commits.get(group, member),
    set: (group, member, hint) => this.#commits.set(group, member, hint),
    isInDoubt: (group, member) => this.#commits.isInDoubt(group, member) && !this.#wasAccepted(group, member),
  };
  readonly accepted: AcceptedMark;
  readonly #commits: CommitFile;
  readonly #directory: DataDirectory;
  readonly #with: GenerationsComponents;
  /** The replicas that were accepted in this process, as `scope member`. */
  readonly #accepted = new Set<string>();
  #findings: readonly QuarantineFinding[];
  /** Whether one of the findings has put all replicas in doubt, in this process. */
  #hasDoubted = false;
  #isSaved = true;
  /** The names in `set-aside/`. */
  #setAside: readonly string[] = [];
  #lastProblem = '';
  #work: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;
  #isClosed = false;

  private constructor(
    directory: DataDirectory,
    stored: {
      generations: Generations;
      commits: CommitFile;
      accepted: AcceptedMark;
      findings: readonly QuarantineFinding[];
    },
    components: GenerationsComponents,
  ) {
    this.#directory = directory;
    this.#findings = stored.findings;
    this.generations = stored.generations;
    this.#commits = stored.commits;
    this.accepted = stored.accepted;
    this.#with = components;
  }

  /** @throws AgentError `quarantined` if the list of findings is damaged */
  static async open(directory: DataDirectory, components: GenerationsComponents): Promise<Quarantine> {
    const findings = await readQuarantine(directory.path, components);
    const accepted = await AcceptedMark.open(directory, components);
    const commits = await CommitFile.open(directory.path, components);
    const generations = await Generations.open(directory, { ...components, onBranch: () => quarantine.#onBranch() });
    const quarantine: Quarantine = new Quarantine(directory, { findings, generations, commits, accepted }, components);
    return quarantine;
  }

  /** Why the node must not run; `undefined` if it may. */
  get obstacle(): string | undefined {
    const finding = this.#findings.find(({ scope }) => scope !== 'log');
    return finding && `this node is in quarantine: ${finding.message}. ${this.#advice}`;
  }

  /** Whether replicas of named logs are in quarantine or set aside. */
  get hasReplicas(): boolean {
    // `set-aside/` is listed only after the end of a finding is saved.
    return this.#findings.length > 0 || !this.#isSaved || this.#setAside.some(hasNamedLogs);
  }

  *alarms(): Generator<Alarm, void, undefined> {
    const [first] = this.#findings;
    if (first !== undefined) {
      const more = this.#findings.length > 1 ? `, and ${this.#findings.length - 1} more` : '';
      yield { kind: 'quarantine', message: `Data is in quarantine: ${first.message}${more}. ${this.#advice}.` };
    }
    if (this.#setAside.length > 0) {
      const message = `${setAsidePath(this.#directory)} has data that the node no longer uses. Delete it when the cluster is healthy and no records are missing.`;
      yield { kind: 'set-aside', message, isWarning: true };
    }
  }

  /** Whether the replica of a log must be neither opened nor deleted. */
  has(replicaId: string): boolean {
    return this.#findings.some(({ storageId }) => storageId === replicaId);
  }

  /**
   * Call this before a closed replica that has left its group is deleted. It meets no leader, so it
   * finds no conflict. One that an operator has accepted is set aside here.
   *
   * @returns false if it may have the only copy of some records
   */
  async release(storageId: string, log: { readonly id: string; readonly group: string }): Promise<boolean> {
    const member = this.#memberOf(storageId);
    if (!this.#wasAccepted(log.group, member)) return !this.#commits.isInDoubt(log.group, member);
    await setReplicaAside(this.#directory, { storageId, log: log.id }, this.#with);
    this.watch();
    return true;
  }

  /**
   * The caller has stopped using the data.
   *
   * @param isDoubt whether the data was only in doubt, which is no sign of another copy
   */
  add(suspect: Suspect, message: string, isDoubt = false): void {
    const { random, clock, logger } = this.#with;
    if (this.#findings.some(({ scope, storageId }) => scope === suspect.scope && storageId === suspect.storageId))
      return;
    // The same copy may have voted in other groups, where no conflict shows.
    if (this.#findings.length === 0) this.#hasDoubted = false;
    if (!isDoubt && !this.#hasDoubted) void this.#commits.doubtAll();
    this.#hasDoubted ||= !isDoubt;
    this.#findings = [...this.#findings, { id: newId(random), foundMs: clock.wallMs(), message, ...suspect }];
    this.#isSaved = false;
    logger.error({}, `quarantine: ${message}. ${this.#advice}`);
    this.watch();
  }

  /**
   * The journal is missing or damaged, so any replica may lack entries that it has acknowledged.
   * Resolves when that is stored, and the journal is set aside.
   */
  async addLoss(message: string): Promise<void> {
    const { storageId } = this.#directory.identity!;
    const count = this.generations.current?.count ?? 0;
    const suspect = { scope: 'directory', storageId, count, isJournalLoss: true } as const;
    this.add(suspect, message);
    await this.#work;
    await this.#save();
    await setJournalAside(this.#directory, this.#with);
  }

  /**
   * Tells the operator which logs a decision about the whole directory concerns. Call this before
   * the logs are opened. A failure is only logged, because the decision must stay possible.
   */
  async reportLogs(list: () => Promise<readonly QuarantinedLog[]>): Promise<void> {
    if (!this.#findings.some(({ scope }) => scope === 'directory')) return;
    const { logger } = this.#with;
    try {
      const logs = await list();
      const fields = { count: logs.length, logs: logs.slice(0, loggedMax) };
      logger.error(fields, `quarantine: these logs may lack their last records. ${this.#advice}`);
      await saveQuarantinedLogs(this.#directory.path, logs, this.#with);
    } catch (error) {
      logger.error({ error }, 'quarantine: cannot list the logs of this node');
    }
  }

  /**
   * Waits until the node may run. Call this before its logs are opened.
   *
   * @throws the signal's reason
   */
  async untilReleased(signal: AbortSignal): Promise<void> {
    const wakeup = new Wakeup(this.#with);
    await this.#settle(() => true);
    if (this.obstacle !== undefined) this.#with.logger.error({}, this.obstacle);
    while (this.obstacle !== undefined) {
      await wakeup.next(decisionEveryMs, signal);
      signal.throwIfAborted();
      await this.#settle(() => true);
    }
  }

  /** Carries out decisions about replicas while the node runs. It costs nothing without alarms. */
  watch(): void {
    if (this.#isClosed) return;
    void this.#settle(({ scope }) => scope === 'log').then(() => {
      this.#timer?.cancel();
      const isNeeded = this.#findings.length > 0 || this.#setAside.length > 0 || !this.#isSaved;
      if (isNeeded && !this.#isClosed) this.#timer = this.#with.clock.after(decisionEveryMs, () => this.watch());
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await Promise.all([this.#work, this.generations.close(), this.#commits.close()]);
  }

  #onBranch(): Promise<void> {
    this.#with.logger.warn({}, `an older copy of a data directory has run in this cluster. ${seeQuarantineDocs}`);
    this.#accepted.clear();
    return this.#commits.doubtAll();
  }

  #memberOf(storageId: string): MemberId {
    return memberId(this.#directory.identity!.nodeId, storageId);
  }

  /** The members of `default` and `system` may have the same id. */
  #wasAccepted(group: string, member: MemberId): boolean {
    return this.#accepted.has(`log ${member}`) || this.#accepted.has(`${group} ${member}`);
  }

  get #advice(): string {
    return `Run \`commitlog quarantine show ${shellArgument(this.#directory.path)}\` on this node`;
  }

  /** Stores new findings, and carries out the decisions about those that are selected. */
  #settle(isSelected: (finding: QuarantineFinding) => boolean): Promise<void> {
    const { logger } = this.#with;
    const settle = async (): Promise<void> => {
      await this.#save();
      const actions = await readDecision(this.#directory.path, this.#with);
      for (const finding of this.#findings.filter((each) => each.id in actions && isSelected(each))) {
        const action = actions[finding.id];
        if (action === 'discard') await this.#discard(finding);
        else if (finding.scope === 'directory') await this.#withSpace(() => this.#acceptDirectory(finding.count));
        else this.#accepted.add(`${finding.scope} ${this.#memberOf(finding.storageId)}`);
        logger.warn({ finding: finding.message }, `quarantine: ended by the decision "${action}"`);
        this.#findings = this.#findings.filter((each) => each !== finding);
        this.#isSaved = false;
      }
      await this.#save();
      this.#setAside = await listSetAside(this.#directory, this.#with);
    };
    this.#work = this.#work.then(settle).catch((error: unknown) => {
      if (`${error}` !== this.#lastProblem) logger.error({ error }, 'quarantine: cannot change the disk: trying again');
      this.#lastProblem = `${error}`;
    });
    return this.#work;
  }

  async #acceptDirectory(count: number): Promise<void> {
    await this.accepted.set();
    await this.generations.accept(count);
  }

  /** After a crash, the data may have been replaced already. Then it has another storage id. */
  async #discard(finding: QuarantineFinding): Promise<void> {
    const directory = this.#directory;
    const identity = directory.identity!;
    if (finding.scope === 'log') return await setReplicaAside(directory, finding, this.#with);
    const { scope, storageId } = finding;
    if (storageId !== (scope === 'directory' ? identity.storageId : storageIdIn(scope, identity))) return;
    if (scope !== 'directory') await setMemberAside(directory, scope, this.#with);
    else await setDirectoryAside(directory, this.#with);
  }

  async #save(): Promise<void> {
    if (this.#isSaved) return;
    const findings = this.#findings;
    await this.#withSpace(() => saveFindings(this.#directory.path, findings, this.#with));
    this.#isSaved = findings === this.#findings;
  }

  #withSpace(write: () => Promise<void>): Promise<void> {
    return new Reserve(this.#directory.path, this.#with.files).spend(write);
  }
}
