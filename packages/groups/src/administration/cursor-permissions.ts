import type { Principal } from '@commitlog/api';
import { groupRuleName } from '@commitlog/auth/server';
import type { GroupAccess } from '../logs/group-access.js';
import type { IndexedLog, LogIndex } from '../logs/log-index.js';
import { mayConsume } from '../logs/selections.js';

/** What an administrator of a group wants to change. */
interface CursorChange {
  readonly group: string;
  readonly cursors: readonly { readonly log: Pick<IndexedLog, 'name' | 'deadLettersOf'> }[];
  /** Ends the message about a denied log. */
  readonly advice: string;
}

/** Refuses the whole change if one of its cursors is denied. @throws ApiError `PERMISSION_DENIED` */
export function requireCursors(
  principal: Principal,
  { group, cursors, advice }: CursorChange,
  { access, index }: { readonly access: GroupAccess; readonly index: LogIndex },
): void {
  const denied = cursors.find(
    ({ log }) => !access.has(principal, ['admin'], log.name) && !mayConsume(principal, log, { access, index }),
  );
  if (denied === undefined) return;
  const rule = `admin for "${groupRuleName(group)}" changes only cursors in logs that the client may read or administer`;
  throw access.denial(principal, ['consume'], denied.log.name, 'log', `: ${rule}, and ${advice}`);
}
