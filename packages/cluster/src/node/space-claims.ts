import { inspectionV1 } from '@commitlog/api/peer';
import type { DiskBudgetComponents } from '@commitlog/replicated-log';
import type { NodeLiveness } from '../members/node-liveness.js';
import { askNode } from '../peers/ask-node.js';
import type { Forwarding } from '../peers/forwarding.js';

export interface ClaimSenderComponents {
  readonly forwarding: Pick<Forwarding, 'open'>;
  readonly liveness: Pick<NodeLiveness, 'mayAnswer'>;
}

type AskForSpace = NonNullable<DiskBudgetComponents['ask']>;

const timeoutMs = 2000;

/** Asks other nodes for their disk space over gRPC, and claims some for this node's compaction. */
export function claimSender(self: string, { forwarding, liveness }: ClaimSenderComponents): AskForSpace {
  return async (node, bytes, leftOutOf) => {
    if (!liveness.mayAnswer(node)) return undefined;
    const call = { node, service: inspectionV1.InspectionServiceDefinition, timeoutMs };
    const claim = { node: self, bytes, leftOutOf };
    try {
      return (await askNode(call, forwarding, (client, settings) => client.claimSpace(claim, settings))).disk;
    } catch {
      // The node is down or out of reach.
      return {};
    }
  };
}
