import { adminV1 } from '@commitlog/api';
import type { Forwarding } from '@commitlog/cluster';
import { ofThisNode } from '@commitlog/cluster/internal';

const timeoutMs = 2000;
/** Nodes answer this call only if it is passed on, which needs a subject. */
const principal = { kind: 'client', subject: 'compaction' } as const;

/** Asks another node for its free disk space. @returns `undefined` if it does not tell */
export async function freeBytesOn(node: string, forwarding: Pick<Forwarding, 'open'>): Promise<number | undefined> {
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
