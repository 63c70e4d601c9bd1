import type { groupsV1, Principal } from '@commitlog/api';
import { groupActions } from '@commitlog/broker';
import type { CopiedCatalog } from '@commitlog/catalog';
import type { StoreCopy } from '@commitlog/kv';
import type { GroupAccess } from '../logs/group-access.js';
import { LogIndex, type LogIndexComponents } from '../logs/log-index.js';
import { mayConsume } from '../logs/selections.js';
import { GroupScan } from '../restore/group-scan.js';
import { commitsIn, type StoredCommits } from '../restore/stored-commits.js';
import { groupKeys } from '../state/group-records.js';
import { transactionKeys } from '../transactions/transaction-records.js';
import {
  describedCursor,
  describedGroup,
  type GroupInStore,
  reportedWholeProgress,
  shownCursors,
  withinBytes,
} from './described-cursors.js';

export interface CopiedGroupsComponents extends Pick<LogIndexComponents, 'store' | 'clock' | 'logger'> {
  readonly access: GroupAccess;
}

/** Number of cursors in one description. */
const pageCursors = 500;

/** The consumer groups and transactions in a copy of the store, as a new coordinator finds them. */
export class CopiedGroups {
  readonly isCommitted: StoredCommits['isCommitted'];
  readonly #groups: ReadonlyMap<string, GroupInStore>;
  readonly #rules: { readonly index: LogIndex; readonly access: GroupAccess };

  private constructor(
    groups: ReadonlyMap<string, GroupInStore>,
    commits: StoredCommits,
    index: LogIndex,
    access: GroupAccess,
  ) {
    this.isCommitted = commits.isCommitted;
    this.#groups = groups;
    this.#rules = { index, access };
  }

  static async read(
    copy: StoreCopy,
    { logs }: CopiedCatalog,
    components: CopiedGroupsComponents,
  ): Promise<CopiedGroups> {
    const scan = new GroupScan();
    await copy.visit(groupKeys.prefix, components.clock, (entry) => scan.add(entry));
    const commits = commitsIn([...copy.from(transactionKeys.prefix)]);
    scan.apply(commits.pending);
    const index = new LogIndex({ ...components, onChange: () => {}, onPurged: () => {} });
    await index.read(logs);
    return new CopiedGroups(scan.groups, commits, index, components.access);
  }

  /** Whether a caller may read a log, also if it has the dead letters of a denied one. */
  mayConsume(principal: Principal, log: Parameters<typeof mayConsume>[1]): boolean {
    return mayConsume(principal, log, this.#rules);
  }

  /** Whether {@link describe} omits a group. */
  hasHidden(principal: Principal): boolean {
    return this.#groups.keys().some((name) => !this.#isVisible(name, principal));
  }

  /** The groups that a caller may see. One with many logs gets several descriptions. */
  *describe(principal: Principal): Generator<groupsV1.DescribeGroupResponse, void, undefined> {
    for (const group of this.#groups.values()) {
      if (!this.#isVisible(group.name, principal)) continue;
      const cursors = shownCursors(group, principal, this.#rules);
      const described = describedGroup(group.name, group.record, { members: [], logs: cursors.length });
      let at = 0;
      do {
        const logs = withinBytes(cursors.slice(at, at + pageCursors), true).map(({ log, stored }) => ({
          ...describedCursor(log, stored!, this.#rules.index),
          ...reportedWholeProgress(stored!),
        }));
        yield { ...described, logs, next: '' };
        at += logs.length;
      } while (at < cursors.length);
    }
  }

  #isVisible(group: string, principal: Principal): boolean {
    return this.#rules.access.has(principal, groupActions.describe, group, 'group');
  }
}
