import { ApiError } from '@commitlog/api';
import { coordinatorV1 } from '@commitlog/api/peer';
import type { Caller } from '@commitlog/broker';
import type { Forwarding } from '@commitlog/cluster';
import type { SendKafkaCall } from '@commitlog/groups/internal';
import { KafkaError } from '@commitlog/kafka';
import type { Clock, Timer } from '@commitlog/runtime';

export interface GroupForwardingComponents {
  readonly caller: Caller;
  readonly forwarding: Pick<Forwarding, 'open'>;
  /** The node that coordinates the groups now, if known. */
  readonly coordinator: () => string | undefined;
  readonly clock: Clock;
}

/** A join has no deadline, so a waiting call checks this often that its node still coordinates. */
const checkEveryMs = 250;

/** The coordinator takes no calls from other nodes. Not fatal, so consumers outlast an upgrade. */
export class EarlierCoordinator extends KafkaError {
  constructor(node: string) {
    const message = `node "${node}" coordinates the consumer groups, runs an earlier release, and has no listener for this Kafka client: upgrade that node, or give it the listeners of this one (kafka.listen, kafka.external-listen)`;
    super('COORDINATOR_NOT_AVAILABLE', message);
  }
}

/**
 * Sends the calls of one client to the coordinator on another node. A call ends when the client
 * leaves or the node is replaced: a node that hangs would hold up the client's whole connection.
 *
 * Calls throw KafkaError `NOT_COORDINATOR`, and {@link EarlierCoordinator}.
 */
export function senderTo(node: string, components: GroupForwardingComponents): SendKafkaCall {
  const { caller, forwarding, coordinator, clock } = components;
  return async (call) => {
    caller.signal.throwIfAborted();
    // Not `AbortSignal.any`: Node.js 20 would remember all requests of the connection.
    const ended = new AbortController();
    const end = (): void => ended.abort();
    const { channel, settings, release } = forwarding.open(node, { ...caller, signal: ended.signal });
    let timer: Timer | undefined;
    const watch = (): void => {
      if (coordinator() === node) timer = clock.after(checkEveryMs, watch);
      else end();
    };
    watch();
    caller.signal.addEventListener('abort', end, { once: true });
    try {
      const parts: Uint8Array[] = [];
      const client = channel.client(coordinatorV1.CoordinatorServiceDefinition);
      for await (const { part } of client.callKafkaGroups({ call }, settings)) parts.push(part);
      return Buffer.concat(parts);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.code === 'UNIMPLEMENTED') throw new EarlierCoordinator(node);
      throw new KafkaError('NOT_COORDINATOR', `node "${node}" has not answered: ${error.message}`);
    } finally {
      timer?.cancel();
      caller.signal.removeEventListener('abort', end);
      release();
    }
  };
}
