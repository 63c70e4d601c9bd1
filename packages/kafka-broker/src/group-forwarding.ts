import { ApiError } from '@commitlog/api';
import { type CoordinatorClientComponents, callCoordinator, type SendKafkaCall } from '@commitlog/groups';
import { KafkaError } from '@commitlog/kafka';

/**
 * Sends the calls of one client to the coordinator on another node.
 *
 * Calls throw KafkaError `NOT_COORDINATOR`.
 */
export function senderTo(node: string, components: CoordinatorClientComponents): SendKafkaCall {
  return (call) =>
    callCoordinator(node, call, components).catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      throw new KafkaError('NOT_COORDINATOR', `node "${node}" has not answered: ${error.message}`);
    });
}
