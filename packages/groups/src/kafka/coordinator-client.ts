import { coordinatorV1 } from '@commitlog/api/peer';
import type { Caller } from '@commitlog/broker';
import type { Forwarding } from '@commitlog/cluster';
import { type Clock, childController, repeat } from '@commitlog/runtime';

export interface CoordinatorClientComponents {
  readonly caller: Caller;
  readonly forwarding: Pick<Forwarding, 'open'>;
  /** The node that coordinates the groups now, if known. */
  readonly coordinator: () => string | undefined;
  readonly clock: Clock;
}

/** A join has no deadline, so a waiting call checks this often that its node still coordinates. */
const checkEveryMs = 250;

/**
 * Sends a call to the coordinator on another node. It ends when the client leaves or the node is
 * replaced: a node that hangs would hold up the client's whole connection.
 *
 * @throws ApiError if the node has not answered
 */
export async function callCoordinator(
  node: string,
  call: Uint8Array,
  { caller, forwarding, coordinator, clock }: CoordinatorClientComponents,
): Promise<Buffer> {
  caller.signal.throwIfAborted();
  const ended = childController(caller.signal);
  const { channel, settings, release } = forwarding.open(node, { ...caller, signal: ended.signal });
  const timer = repeat({ everyMs: checkEveryMs, runsAtOnce: true }, clock, () => {
    if (coordinator() !== node) ended.abort();
  });
  try {
    const parts: Uint8Array[] = [];
    const client = channel.client(coordinatorV1.CoordinatorServiceDefinition);
    for await (const { part } of client.callKafkaGroups({ call }, settings)) parts.push(part);
    return Buffer.concat(parts);
  } finally {
    timer.cancel();
    ended.abort();
    release();
  }
}
