import { ApiError, type CallContext } from '@commitlog/api';
import { coordinatorV1 } from '@commitlog/api/peer';
import type { Forwarding, SystemGroup } from '@commitlog/cluster';
import { remoteKafkaCoordinator, type SendKafkaCall } from './kafka/kafka-calls.js';
import { type TransactionCalls, TransactionError } from './transactions/transaction-calls.js';
import { transactionKeys } from './transactions/transaction-records.js';

export interface RecoveryAbortsComponents {
  readonly system: Pick<SystemGroup, 'store' | 'isLeader'>;
  /** The node that leads the system group, if known. */
  readonly leadingNode: () => string | undefined;
  /** The coordinator on this node. */
  readonly transactions: Pick<TransactionCalls, 'abortIn'>;
  readonly forwarding: Pick<Forwarding, 'open'>;
}

/**
 * Aborts the open transactions of logs that are about to be recovered. They could otherwise commit
 * without the batches that the recovery loses, or move a cursor past them. Works on every node.
 *
 * @returns their transactional ids
 * @throws ApiError `UNAVAILABLE`; KvError
 */
export async function abortBeforeRecovery(
  logIds: readonly string[],
  context: CallContext,
  { system, leadingNode, transactions, forwarding }: RecoveryAbortsComponents,
): Promise<readonly string[]> {
  // Without transactions, a recovery needs no coordinator, which may also run an earlier release.
  const { entries } = await system.store.range({ prefix: transactionKeys.prefix, limit: 1 });
  if (entries.length === 0) return [];
  const send: SendKafkaCall = async (call) => {
    const leader = leadingNode();
    if (leader === undefined) throw new ApiError('NO_LEADER', 'the system group has no leader');
    const { channel, settings, release } = forwarding.open(leader, context);
    try {
      const parts: Uint8Array[] = [];
      const client = channel.client(coordinatorV1.CoordinatorServiceDefinition);
      for await (const { part } of client.callKafkaGroups({ call }, settings)) parts.push(part);
      return Buffer.concat(parts);
    } finally {
      release();
    }
  };
  try {
    return await (system.isLeader ? transactions : remoteKafkaCoordinator(send).transactions).abortIn(logIds);
  } catch (error) {
    if (!(error instanceof TransactionError || error instanceof ApiError)) throw error;
    const message = `cannot abort the log's open transactions, so its recovery has not begun: ${error.message}`;
    throw new ApiError('UNAVAILABLE', message, { cause: error });
  }
}
