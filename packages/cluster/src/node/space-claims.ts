import { adminV1 } from '@commitlog/api';
import { type Features, inspectionV1 } from '@commitlog/api/peer';
import type { CompactionSpaceComponents } from '@commitlog/replicated-log';
import { type Forwarding, ofThisNode } from '../peers/forwarding.js';

export interface ClaimSenderComponents {
  readonly forwarding: Pick<Forwarding, 'open'>;
  readonly features: Features;
  readonly isUp: (node: string) => boolean;
}

const timeoutMs = 2000;
/** Nodes tell their status only in a call that is passed on, which needs a subject. */
const principal = { kind: 'client', subject: 'compaction' } as const;

/** Claims disk space for this node's compactions on other nodes, over gRPC. */
export function claimSender(self: string, components: ClaimSenderComponents): CompactionSpaceComponents['ask'] {
  const { forwarding, features, isUp } = components;
  const ask: CompactionSpaceComponents['ask'] = async (node, bytes, leftOutOf) => {
    const { channel, release } = forwarding.open(node, { ...ofThisNode, principal });
    const client = channel.client(inspectionV1.InspectionServiceDefinition);
    return (await client.claimSpace({ node: self, bytes, leftOutOf }, { timeoutMs }).finally(release)).disk;
  };
  return async (node, ...claim) => {
    // After an error, the node is down or out of reach.
    if (features.has('spaceClaims')) return isUp(node) ? await ask(node, ...claim).catch(() => undefined) : undefined;
    const freeBytes = await freeBytesOn(node, components);
    return freeBytes === undefined ? undefined : { freeBytes };
  };
}

/** The free disk space of another node; `undefined` if it does not answer. */
export async function freeBytesOn(
  node: string,
  { forwarding, isUp }: Omit<ClaimSenderComponents, 'features'>,
): Promise<number | undefined> {
  if (!isUp(node)) return undefined;
  try {
    const { channel, settings, release } = forwarding.open(node, { ...ofThisNode, principal });
    const client = channel.client(adminV1.AdminServiceDefinition);
    const { diskFreeBytes } = await client.getClusterStatus({}, { ...settings, timeoutMs }).finally(release);
    return diskFreeBytes === undefined ? undefined : Number(diskFreeBytes);
  } catch {
    // The node is down or out of reach.
    return undefined;
  }
}
