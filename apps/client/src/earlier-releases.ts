/**
 * What the client needs only for servers of earlier releases.
 *
 * - `801d7c4` has only the log `default` and the service `log.v1.Log`.
 * - `2df7f95f` does not mark a refusal of JSON in the error's metadata, and has only
 *   `OpenPartitions` for partitioned logs.
 * - `e5a0065e` cannot turn on compaction for an existing log.
 * - `789cb5f3` ignores the setting `archive`.
 */
import { ApiError, type logV1, type ServiceClient } from '@commitlog/api/client';
import { CommitlogError } from './errors.js';

/** Whether a gRPC server does not know the method. An HTTP server causes the same code. */
export function isOfEarlierRelease(error: unknown): boolean {
  return error instanceof ApiError && error.code === 'UNIMPLEMENTED' && !('http_status' in error.metadata);
}

/** @param feature what the servers cannot do, such as `manage logs` */
export function featureMissing(feature: string, cause?: ApiError): CommitlogError {
  const message = `the servers run an earlier release, which cannot ${feature}: upgrade them`;
  return new CommitlogError('UNSUPPORTED', message, { cause });
}

export function groupsMissing(cause: ApiError): CommitlogError {
  const message = 'the servers run a release without consumer groups: upgrade them first';
  return new CommitlogError('UNSUPPORTED', message, { cause });
}

/** @param settings such as `compaction` */
export function settingsIgnored(log: string, settings: string): CommitlogError {
  const message = `the servers run an earlier release, which has created "${log}" without ${settings}: upgrade them`;
  return new CommitlogError('UNSUPPORTED', message);
}

/** An earlier server refuses to turn on compaction, or ignores the setting. */
export async function requireEnabledCompaction<Log extends { readonly compaction?: object }>(
  changed: Promise<Log>,
): Promise<Log> {
  const log = await changed.catch((error: unknown) => {
    if (!(error instanceof ApiError && error.message.includes('was created without compaction'))) throw error;
  });
  if (log?.compaction === undefined) throw featureMissing('turn on compaction for an existing log');
  return log;
}

/** Recognises a refusal of JSON by its English message. */
export function isUnmarkedJsonRefusal({ message }: ApiError): boolean {
  return /^log "[^"]*" takes only JSON/.test(message);
}

/**
 * Replaces `LocateLogs` with one `GetServers` for the cluster, and one for each log.
 *
 * @throws ApiError if the server does not answer
 */
export async function locateEach(
  client: Pick<ServiceClient<typeof logV1.LogDefinition>, 'getServers'>,
  logs: readonly string[],
  settings: { readonly timeoutMs: number },
): Promise<{
  readonly servers: readonly logV1.Server[];
  readonly responses: readonly (logV1.GetServersResponse | ApiError)[];
}> {
  const locate = (log: string) =>
    client.getServers({ log }, settings).catch((error: unknown) => {
      if (error instanceof ApiError) return error;
      throw error;
    });
  const [{ servers }, ...responses] = await Promise.all([client.getServers({}, settings), ...logs.map(locate)]);
  return { servers, responses };
}

/** The servers without `AppendMany` and `ReadMany`. Each stream needs a call of its own there. */
export class EarlierServers {
  readonly #addresses = new Set<string>();

  has(address: string): boolean {
    return this.#addresses.has(address);
  }

  /** A server with a new connection may have been upgraded. */
  forget(addresses: Iterable<string>): void {
    for (const address of addresses) this.#addresses.delete(address);
  }

  /**
   * Remembers a server that has refused a shared call as unknown.
   *
   * @param address empty if the call went to any server
   * @returns for such a refusal, an error that says that nothing was sent, so that senders and
   * reads try again; otherwise `error`
   */
  translate(address: string, error: unknown): unknown {
    if (!isOfEarlierRelease(error)) return error;
    if (address !== '') this.#addresses.add(address);
    return new ApiError('NO_LEADER', 'the server runs an earlier release, which has no shared calls', { cause: error });
  }
}
