import { ApiError, type CallContext } from '@commitlog/api';
import { checkHandshake, type membershipV1 } from '@commitlog/api/peer';
import type { DataDirectory } from '../identity/data-directory.js';
import { handshakeOf, memberHandshake } from '../peers/handshake.js';

/** A node that has not opened its log yet, and may belong to no cluster. */
export interface Newcomer {
  readonly nodeId: string;
  /** The id for a new directory. */
  readonly storageId: string;
  /** `host:port` where other nodes connect to this node. */
  readonly advertised: string;
  readonly bootstrap: boolean;
  /** Nodes of the cluster, each `host:port`. May include this node. */
  readonly join: readonly string[];
  /** Whether only an operator may raise the protocol number. Default: false. */
  readonly finalizesManually?: boolean;
}

/** The nodes to ask, without this one. */
export function othersOf({ join, advertised }: Newcomer): readonly string[] {
  return [...new Set(join)].filter((target) => target !== advertised);
}

/** Whether it creates a cluster without asking other nodes. */
export function createsAtOnce(newcomer: Newcomer): boolean {
  return newcomer.bootstrap && othersOf(newcomer).length === 0;
}

/**
 * Answers `Identify` until the log is open. "No cluster" allows another node to create one. So a
 * node that is about to create a cluster by itself gives no answer.
 *
 * @throws ApiError `UNAVAILABLE` while this node creates a cluster; and as `checkHandshake` does
 */
export function introduce(
  { handshake: theirs }: membershipV1.IdentifyRequest,
  { principal }: Pick<CallContext, 'principal'>,
  newcomer: Newcomer,
  { identity }: Pick<DataDirectory, 'identity'>,
): membershipV1.IdentifyResponse {
  const { nodeId, storageId, advertised: address, bootstrap: mayCreateCluster, finalizesManually } = newcomer;
  if (identity === undefined && createsAtOnce(newcomer)) {
    throw new ApiError('UNAVAILABLE', `node "${nodeId}" is creating a cluster: try again`);
  }
  const self =
    identity === undefined
      ? handshakeOf({ clusterId: '', nodeId, storageId })
      : memberHandshake({ ...identity, finalizesManually }, () => identity.protocol);
  checkHandshake(theirs, { self, principal, mayBeNew: true });
  return { handshake: self, ...(identity === undefined && { address, mayCreateCluster }) };
}
