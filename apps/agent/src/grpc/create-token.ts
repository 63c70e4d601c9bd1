import { ApiError, type CallContext, type logsV1 } from '@commitlog/api';
import { AuthError, subjectOf, type Tokens } from '@commitlog/auth/server';
import type { Broker } from '@commitlog/broker';
import { type Clock, untilAborted } from '@commitlog/runtime';

export interface CreateTokenComponents {
  readonly broker: Pick<Broker, 'session'>;
  readonly tokens: Pick<Tokens, 'create'>;
  readonly clock: Clock;
}

/** How long a new token waits for the leader of the catalog. */
const lookupMsMax = 500;

/**
 * Creates a token for the caller's subject, which allows some of what the policy allows to it.
 *
 * @throws ApiError `INVALID_REQUEST`, `PERMISSION_DENIED`; `FAILED_PRECONDITION` without keys
 */
export async function createToken(
  { logs: names, actions, groups = [], ttlMs }: logsV1.CreateTokenRequest,
  context: CallContext,
  components: CreateTokenComponents,
): Promise<logsV1.DecodedCreateTokenResponse> {
  const { principal, mayUse } = context;
  const subject = subjectOf(principal);
  const create = (logs: readonly string[]) =>
    components.tokens
      .create({ subject, logs, allow: actions, join: groups.length > 0 ? groups : undefined, ttlMs: Number(ttlMs) })
      .catch((error: unknown) => Promise.reject(asRefusal(error)));
  // First, because it checks the request, and so limits the lookups.
  const asNamed = await create(names);
  const logs = await Promise.all(names.map((name) => patternOf(name, context, components)));
  // The policy decides again about each use of the token.
  for (const log of logs) {
    const action = actions.find((each) => !mayUse(log, [each]));
    if (action === undefined) continue;
    const message = `"${subject}" may not ${action} on log "${log}", so its tokens cannot allow it`;
    throw new ApiError('PERMISSION_DENIED', message, { metadata: { action, log } });
  }
  const group = groups.find((each) => !mayUse(each, ['join']));
  if (group !== undefined) {
    const message = `"${subject}" may not join the consumer group "${group}", so its tokens cannot allow it`;
    throw new ApiError('PERMISSION_DENIED', message, { metadata: { group } });
  }
  const created = logs.every((log, at) => log === names[at]) ? asNamed : await create(logs);
  return { token: created.token, expireTimeMs: BigInt(created.expiresAtMs), logs };
}

/** The permissions of a partitioned log are those of its partitions. */
async function patternOf(
  name: string,
  context: CallContext,
  { broker, clock }: CreateTokenComponents,
): Promise<string> {
  const partitions = `${name}/*`;
  // A denial must not tell a stranger that the log exists.
  const mayKnow = (log: string): boolean => context.mayUse(log, ['consume', 'produce', 'admin']);
  if (name.endsWith('*') || ![name, partitions].some(mayKnow)) return name;
  const find = async (isCurrent: boolean) => await broker.session(context).logs.partitioned.find(name, { isCurrent });
  const late = new AbortController();
  const timer = clock.after(lookupMsMax, () => late.abort());
  // Tokens are also needed while the catalog has no leader, and in a cluster without a catalog.
  const found = await untilAborted(find(true), late.signal)
    .catch(() => find(false))
    .catch(() => undefined);
  timer.cancel();
  return found === undefined ? name : partitions;
}

function asRefusal(error: unknown): unknown {
  if (!(error instanceof AuthError)) return error;
  if (error.code === 'token') return new ApiError('INVALID_REQUEST', error.message, { cause: error });
  const message = `${error.message}: create a key with \`commitlog keyring generate\`, and set http.token-keys on all nodes`;
  return new ApiError('FAILED_PRECONDITION', message, { cause: error });
}
