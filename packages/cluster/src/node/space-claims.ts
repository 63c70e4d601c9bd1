import { adminV1 } from '@commitlog/api';
import { type Features, inspectionV1 } from '@commitlog/api/peer';
import type { DiskBudgetComponents } from '@commitlog/replicated-log';
import type { NodeLiveness } from '../members/node-liveness.js';
import { askNode } from '../peers/ask-node.js';
import { type Forwarding, ofThisNode } from '../peers/forwarding.js';

export interface ClaimSenderComponents {
  readonly forwarding: Pick<Forwarding, 'open'>;
  readonly features: Features;
  readonly liveness: Pick<NodeLiveness, 'mayAnswer'>;
}

type AskForSpace = NonNullable<DiskBudgetComponents['ask']>;

const timeoutMs = 2000;
/** Nodes tell their status only in a call that is passed on, which needs a subject. */
const principal = { kind: 'client', subject: 'compaction' } as const;

/** Asks other nodes for their disk space over gRPC, and claims some for this node's compaction. */
export function claimSender(self: string, components: ClaimSenderComponents): AskForSpace {
  const { forwarding, features, liveness } = components;
  const ask: AskForSpace = async (node, bytes, leftOutOf) => {
    const call = { node, service: inspectionV1.InspectionServiceDefinition, timeoutMs };
    const claim = { node: self, bytes, leftOutOf };
    return (await askNode(call, forwarding, (client, settings) => client.claimSpace(claim, settings))).disk;
  };
  return async (node, ...claim) => {
    if (!liveness.mayAnswer(node)) return undefined;
    // After an error, the node is down or out of reach.
    const disk = features.has('spaceClaims') ? await ask(node, ...claim).catch(() => ({})) : undefined;
    if (disk !== undefined) return disk;
    // Up to release 0.3.0, only a node with a compacted log answers a claim.
    const freeBytes = await freeBytesOn(node, components);
    return freeBytes === undefined ? undefined : { freeBytes };
  };
}

/** The free disk space of another node; `undefined` if it does not answer. */
async function freeBytesOn(node: string, { forwarding }: ClaimSenderComponents): Promise<number | undefined> {
  try {
    const call = { node, service: adminV1.AdminServiceDefinition, onBehalfOf: { ...ofThisNode, principal }, timeoutMs };
    const { diskFreeBytes } = await askNode(call, forwarding, (client, settings) =>
      client.getClusterStatus({}, settings),
    );
    return diskFreeBytes === undefined ? undefined : Number(diskFreeBytes);
  } catch {
    // The node is down or out of reach.
    return undefined;
  }
}
