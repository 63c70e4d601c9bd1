import { ApiError } from '@commitlog/api';
import { type CoordinatorClientComponents, callCoordinator, type SendKafkaCall } from '@commitlog/groups/internal';
import { KafkaError } from '@commitlog/kafka';

/** The coordinator takes no calls from other nodes. Not fatal, so consumers outlast an upgrade. */
export class EarlierCoordinator extends KafkaError {
  constructor(node: string) {
    const message = `node "${node}" coordinates the consumer groups, runs an earlier release, and has no listener for this Kafka client: upgrade that node, or give it the listeners of this one (kafka.listen, kafka.external-listen)`;
    super('COORDINATOR_NOT_AVAILABLE', message);
  }
}

/**
 * Sends the calls of one client to the coordinator on another node.
 *
 * Calls throw KafkaError `NOT_COORDINATOR`, and {@link EarlierCoordinator}.
 */
export function senderTo(node: string, components: CoordinatorClientComponents): SendKafkaCall {
  return (call) =>
    callCoordinator(node, call, components).catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      if (error.code === 'UNIMPLEMENTED') throw new EarlierCoordinator(node);
      throw new KafkaError('NOT_COORDINATOR', `node "${node}" has not answered: ${error.message}`);
    });
}
