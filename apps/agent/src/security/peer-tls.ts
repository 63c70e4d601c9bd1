import { ChannelCredentials, ClientTls, type Principal } from '@commitlog/api';
import type { Authentication, PresentedCertificate, PresentedChain, ServerTls } from '@commitlog/auth/server';
import type { PeerCredentials } from '@commitlog/cluster';

/** Without TLS, every peer is accepted. */
export function insecurePeers(): PeerCredentials {
  const credentials = ChannelCredentials.createInsecure();
  return {
    ofAnyNode: credentials,
    ofNode: () => Promise.resolve({ credentials, close: () => {} }),
    close: () => {},
  };
}

export interface PeerTlsComponents {
  readonly authenticate: (certificate: PresentedCertificate) => Authentication;
  readonly tls: Pick<ServerTls, 'current' | 'onChange' | 'problemOfServer'>;
  /** Called when certificates cannot be used. The previous ones stay in use. */
  readonly onRefused: (error: Error) => void;
}

/**
 * Mutual TLS with the certificates that the node's server uses, so refused files have no effect.
 *
 * @throws Error if the certificates cannot be used
 */
export async function openPeerTls({ authenticate, tls, onRefused }: PeerTlsComponents): Promise<PeerCredentials> {
  const load = async () => {
    const { authoritiesPem: ca, certificatePem: cert, keyPem: key } = tls.current;
    return { ca, cert, key };
  };
  const checked = (isMeant: (principal: Principal) => boolean, expected: string) => ({
    checkServerIdentity: (_host: string, certificate: PresentedCertificate & PresentedChain): Error | undefined => {
      const answer = authenticate(certificate);
      if ('refused' in answer) return new Error(`expected ${expected}: ${answer.refused}`);
      if (!isMeant(answer.principal))
        return new Error(`expected ${expected}, found a certificate with another identity`);
      return tls.problemOfServer(certificate);
    },
  });
  const ofAnyNode = await ClientTls.open(load, {
    ...checked(({ kind }) => kind === 'node', 'a node of this cluster'),
    onRefused,
  });
  const unwatch = tls.onChange(() => void ofAnyNode.reload().catch(onRefused));
  return {
    ofAnyNode,
    ofNode: async (node) => {
      const isMeant = (principal: Principal) => principal.kind === 'node' && principal.nodeId === node;
      const credentials = await ClientTls.open(load, { ...checked(isMeant, `node "${node}"`), reloadMs: 0 });
      return { credentials, close: () => credentials.close() };
    },
    close: () => {
      unwatch();
      ofAnyNode.close();
    },
  };
}
