import { ChannelCredentials, ClientTls, type Principal, pemFiles } from '@commitlog/api';
import type { Authentication, PresentedCertificate, PresentedChain } from '@commitlog/auth/server';

/** Credentials for connections to other nodes. */
export interface PeerCredentials {
  /** Accepts the certificate of any node of this cluster. */
  readonly ofAnyNode: ChannelCredentials;
  /** Accepts only the certificate of this node. The caller closes the credentials. */
  ofNode(node: string): Promise<{ readonly credentials: ChannelCredentials; close(): void }>;
  /** Reads the files again. */
  reload(): Promise<void>;
  close(): void;
}

/** Without TLS, every peer is accepted. */
export function insecurePeers(): PeerCredentials {
  const credentials = ChannelCredentials.createInsecure();
  return {
    ofAnyNode: credentials,
    ofNode: () => Promise.resolve({ credentials, close: () => {} }),
    reload: () => Promise.resolve(),
    close: () => {},
  };
}

export interface PeerTlsComponents {
  readonly authenticate: (certificate: PresentedCertificate) => Authentication;
  /** Why a certificate is refused although TLS accepts it, such as its revocation. */
  readonly problemOf: (certificate: PresentedChain) => Error | undefined;
  /** Called when files cannot be used. The previous ones stay in use. */
  readonly onRefused: (error: Error) => void;
}

/**
 * Mutual TLS with the files of a node.
 *
 * @throws Error if the files cannot be read or used
 */
export async function openPeerTls(
  paths: { readonly ca: string; readonly cert: string; readonly key: string },
  { authenticate, problemOf, onRefused }: PeerTlsComponents,
): Promise<PeerCredentials> {
  const load = pemFiles(paths);
  const checked = (isMeant: (principal: Principal) => boolean, expected: string) => ({
    checkServerIdentity: (_host: string, certificate: PresentedCertificate & PresentedChain): Error | undefined => {
      const answer = authenticate(certificate);
      if ('refused' in answer) return new Error(`expected ${expected}: ${answer.refused}`);
      if (!isMeant(answer.principal)) return new Error(`expected ${expected}, found the certificate of another holder`);
      return problemOf(certificate);
    },
  });
  const ofAnyNode = await ClientTls.open(load, {
    ...checked(({ kind }) => kind === 'node', 'a node of this cluster'),
    onRefused,
  });
  return {
    ofAnyNode,
    ofNode: async (node) => {
      const isMeant = (principal: Principal) => principal.kind === 'node' && principal.nodeId === node;
      const credentials = await ClientTls.open(load, { ...checked(isMeant, `node "${node}"`), reloadMs: 0 });
      return { credentials, close: () => credentials.close() };
    },
    reload: () => ofAnyNode.reload(),
    close: () => ofAnyNode.close(),
  };
}
