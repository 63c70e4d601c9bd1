import type { ChannelCredentials } from '@commitlog/api';

/** Credentials for connections to other nodes. */
export interface PeerCredentials {
  /** Accepts the certificate of any node of this cluster. */
  readonly ofAnyNode: ChannelCredentials;
  /** Accepts only the certificate of this node. The caller closes the credentials. */
  ofNode(node: string): Promise<{ readonly credentials: ChannelCredentials; close(): void }>;
  close(): void;
}
