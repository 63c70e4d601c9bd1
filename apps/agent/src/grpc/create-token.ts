import { ApiError, type CallContext, type logsV1 } from '@commitlog/api';
import { AuthError, subjectOf, type Tokens } from '@commitlog/auth/server';
import type { Action, Broker, Session } from '@commitlog/broker';
import { groupPermissionsText } from '@commitlog/broker';
import { type Clock, untilAborted, withTimeout } from '@commitlog/runtime';

export interface CreateTokenComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly tokens: Pick<Tokens, 'create'>;
  readonly clock: Clock;
}

type TokenAction = Action | 'describe';

/** What a token names for a log. */
interface Scope {
  readonly pattern: string;
  /** Present for a partitioned log. */
  readonly partitions?: readonly string[];
}

/** How long a new token waits for the leader of the catalog. */
const lookupMsMax = 500;

/**
 * Creates a token for the caller's subject, which allows some of what the policy allows to it.
 *
 * @throws ApiError `INVALID_REQUEST`, `PERMISSION_DENIED`; `FAILED_PRECONDITION` without keys
 */
export async function createToken(
  { logs: names, actions, groups, adminGroups, ttlMs }: logsV1.CreateTokenRequest,
  context: CallContext,
  components: CreateTokenComponents,
): Promise<logsV1.CreateTokenResponse> {
  const session = components.broker.session(context);
  const { permissions } = session;
  const subject = subjectOf(context.principal);
  const rights = { allow: actions, join: unlessEmpty(groups), adminGroups: unlessEmpty(adminGroups) };
  const create = (logs: readonly string[]) =>
    components.tokens
      .create({ subject, logs, ...rights, ttlMs: Number(ttlMs) })
      .catch((error: unknown) => Promise.reject(asRefusal(error)));
  // First, because it checks the request, and so limits the lookups.
  const asNamed = await create(names);
  const scopes = await Promise.all(names.map((name) => scopeOf(name, session, components)));
  const logs = scopes.map(({ pattern }) => pattern);
  // The policy decides again about each use of the token.
  for (const { pattern: log, partitions } of scopes) {
    const isGranted = (action: TokenAction): boolean => {
      // For this action, a name also stands for a consumer group.
      if (action === 'describe' && permissions.mayUseGroup(action, log)) return true;
      return (
        permissions.may(action, log) && (partitions === undefined || permissions.filter(action, partitions).length > 0)
      );
    };
    const action = (actions as TokenAction[]).find((each) => !isGranted(each));
    if (action === undefined) continue;
    const message = `"${subject}" may not ${action} on log "${log}", so its tokens cannot allow it`;
    throw new ApiError('PERMISSION_DENIED', message, { metadata: { action, log } });
  }
  requireGroups(session, subject, 'join', groups);
  requireGroups(session, subject, 'admin', adminGroups);
  const created = logs.every((log, at) => log === names[at]) ? asNamed : await create(logs);
  return { token: created.token, expireTimeMs: BigInt(created.expiresAtMs), logs };
}

function requireGroups(
  { permissions }: Session,
  subject: string,
  action: 'join' | 'admin',
  groups: readonly string[],
): void {
  const group = groups.find((each) => !permissions.mayUseGroup(action, each));
  if (group === undefined) return;
  const message = `"${subject}" may not ${action} the consumer group "${group}", so its tokens cannot allow it: ${groupPermissionsText(group)}`;
  throw new ApiError('PERMISSION_DENIED', message, { metadata: { group } });
}

function unlessEmpty(values: readonly string[]): readonly string[] | undefined {
  return values.length > 0 ? values : undefined;
}

/** The permissions of a partitioned log are those of its partitions. */
async function scopeOf(
  name: string,
  { names, permissions }: Session,
  { clock }: CreateTokenComponents,
): Promise<Scope> {
  const pattern = `${name}/*`;
  // A denial must not tell a stranger that the log exists.
  if (name.endsWith('*') || permissions.filter('any', [name, pattern]).length === 0) return { pattern: name };
  // Tokens are also needed while the catalog has no leader, and in a cluster without a catalog.
  const found = await withTimeout({ timeoutMs: lookupMsMax }, clock, (late) =>
    untilAborted(names.find(name, 'current'), late),
  )
    .catch(() => names.find(name))
    .catch(() => undefined);
  return found?.partitioned === undefined ? { pattern: name } : { pattern, partitions: found.logs };
}

function asRefusal(error: unknown): unknown {
  if (!(error instanceof AuthError)) return error;
  if (error.code === 'token') return new ApiError('INVALID_REQUEST', error.message, { cause: error });
  const message = `${error.message}: create a key with \`commitlog keyring generate\`, and set http.token-keys on all nodes`;
  return new ApiError('FAILED_PRECONDITION', message, { cause: error });
}
