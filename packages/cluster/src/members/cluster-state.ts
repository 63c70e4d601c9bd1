import type { MemberId } from '@commitlog/raft';
import * as z from 'zod';

/*
 * When a leader writes this state again, it drops fields that its release does not know. So a new
 * field needs a protocol number (packages/api/src/protocol-numbers.ts), and is omitted until the
 * cluster uses that number.
 */
const schema = z.object({
  version: z.literal(1),
  clusterId: z.string(),
  targetVoters: z.union([z.literal(1), z.literal(3), z.literal(5)]),
  removed: z.array(z.string()),
  protocol: z.number().int().min(1).default(1),
  recordBytesMax: z.number().int().min(1).optional(),
  system: z.object({ founders: z.array(z.custom<MemberId>((id) => typeof id === 'string')) }).optional(),
});

/**
 * State that all nodes of a cluster agree on, in addition to the records: the metadata of the
 * replicated log.
 */
export interface ClusterState {
  /** Random, created with the cluster. */
  readonly clusterId: string;
  /** Number of nodes that vote, once there are enough. */
  readonly targetVoters: 1 | 3 | 5;
  /** Removed nodes. They stay out until they are added again. */
  readonly removed: ReadonlySet<string>;
  /**
   * The protocol number in use. Every node that was not removed knew it when it was committed. It
   * never decreases.
   */
  readonly protocol: number;
  /**
   * The largest record that is accepted, in bytes: see `record-limit.ts`. Absent in a state
   * stored by the first release, whose limit then applies.
   */
  readonly recordBytesMax?: number | undefined;
  /** The first voters of the group `system`. Absent until the cluster has it. */
  readonly system?: { readonly founders: readonly MemberId[] } | undefined;
}

/** Maximum number of removed nodes in the state, which limits its size. */
export const removedMax = 256;

/** Cached, because every append needs the state, and it rarely changes. */
let decoded: { readonly metadata: string; readonly state: ClusterState } | undefined;

/**
 * @returns `undefined` while there is no state: the cluster is being created, or this node has not
 * received its log yet
 * @throws Error if a later release wrote the state
 */
export function decodeClusterState(metadata: string): ClusterState | undefined {
  if (metadata === '') return undefined;
  if (decoded?.metadata === metadata) return decoded.state;
  const parsed = schema.safeParse(JSON.parse(metadata));
  if (!parsed.success) {
    const message = `this release cannot read the cluster's state: ${metadata.slice(0, 200)}`;
    throw new Error(message, { cause: parsed.error });
  }
  const { version: _, removed, ...rest } = parsed.data;
  const state = { ...rest, removed: new Set(removed) };
  decoded = { metadata, state };
  return state;
}

export function encodeClusterState({ protocol, removed, ...rest }: ClusterState): string {
  const isOfFirstRelease = protocol === 1;
  return JSON.stringify({ version: 1, ...rest, removed: [...removed].sort(), ...(!isOfFirstRelease && { protocol }) });
}
