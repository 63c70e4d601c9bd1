import { ApiError, type CallContext, type logsV1 } from '@commitlog/api';
import { AuthError, subjectOf, type Tokens } from '@commitlog/auth/server';
import type { Broker } from '@commitlog/broker';
import { groupPermissionsText, mayUseGroup } from '@commitlog/broker/internal';
import { partitionNames } from '@commitlog/catalog/internal';
import { type Clock, untilAborted } from '@commitlog/runtime';

export interface CreateTokenComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly tokens: Pick<Tokens, 'create'>;
  readonly clock: Clock;
}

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
  { logs: names, actions, groups = [], adminGroups = [], ttlMs }: logsV1.CreateTokenRequest,
  context: CallContext,
  components: CreateTokenComponents,
): Promise<logsV1.DecodedCreateTokenResponse> {
  const { principal, mayUse } = context;
  const subject = subjectOf(principal);
  const rights = { allow: actions, join: unlessEmpty(groups), adminGroups: unlessEmpty(adminGroups) };
  const create = (logs: readonly string[]) =>
    components.tokens
      .create({ subject, logs, ...rights, ttlMs: Number(ttlMs) })
      .catch((error: unknown) => Promise.reject(asRefusal(error)));
  // First, because it checks the request, and so limits the lookups.
  const asNamed = await create(names);
  const scopes = await Promise.all(names.map((name) => scopeOf(name, context, components)));
  const logs = scopes.map(({ pattern }) => pattern);
  // The policy decides again about each use of the token.
  for (const { pattern: log, partitions } of scopes) {
    const isAllowed = (action: string): boolean =>
      mayUse(log, [action]) && (partitions?.some((each) => mayUse(each, [action])) ?? true);
    const action = actions.find((each) => !isAllowed(each));
    if (action === undefined) continue;
    const message = `"${subject}" may not ${action} on log "${log}", so its tokens cannot allow it`;
    throw new ApiError('PERMISSION_DENIED', message, { metadata: { action, log } });
  }
  requireGroups(context, 'join', groups);
  requireGroups(context, 'admin', adminGroups);
  const created = logs.every((log, at) => log === names[at]) ? asNamed : await create(logs);
  return { token: created.token, expireTimeMs: BigInt(created.expiresAtMs), logs };
}

function requireGroups(context: CallContext, action: string, groups: readonly string[]): void {
  const group = groups.find((each) => !mayUseGroup(context, each, [action]));
  if (group === undefined) return;
  const message = `"${subjectOf(context.principal)}" may not ${action} the consumer group "${group}", so its tokens cannot allow it: ${groupPermissionsText(group)}`;
  throw new ApiError('PERMISSION_DENIED', message, { metadata: { group } });
}

function unlessEmpty(values: readonly string[]): readonly string[] | undefined {
  return values.length > 0 ? values : undefined;
}

/** The permissions of a partitioned log are those of its partitions. */
async function scopeOf(name: string, context: CallContext, { broker, clock }: CreateTokenComponents): Promise<Scope> {
  const pattern = `${name}/*`;
  // A denial must not tell a stranger that the log exists.
  const mayKnow = (log: string): boolean => context.mayUse(log, ['consume', 'produce', 'admin']);
  if (name.endsWith('*') || ![name, pattern].some(mayKnow)) return { pattern: name };
  const find = async (isCurrent: boolean) => await broker.session(context).logs.partitioned.find(name, { isCurrent });
  const late = new AbortController();
  const timer = clock.after(lookupMsMax, () => late.abort());
  // Tokens are also needed while the catalog has no leader, and in a cluster without a catalog.
  const found = await untilAborted(find(true), late.signal)
    .catch(() => find(false))
    .catch(() => undefined);
  timer.cancel();
  if (found === undefined) return { pattern: name };
  const partitions = partitionNames(name, found.count);
  // A denial of the name covers the partitions, although a rule may match their prefix.
  return mayKnow(name) || partitions.some(mayKnow) ? { pattern, partitions } : { pattern: name };
}

function asRefusal(error: unknown): unknown {
  if (!(error instanceof AuthError)) return error;
  if (error.code === 'token') return new ApiError('INVALID_REQUEST', error.message, { cause: error });
  const message = `${error.message}: create a key with \`commitlog keyring generate\`, and set http.token-keys on all nodes`;
  return new ApiError('FAILED_PRECONDITION', message, { cause: error });
}
