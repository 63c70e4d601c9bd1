import { createHash } from 'node:crypto';
import { clientAuth, type Holder, readHolder, serverAuth } from './certificate.js';
import { AuthError, wordsOf } from './errors.js';
import { type Principal, parseNodeUri, subjectProblem } from './principal.js';
import { Recent } from './recent.js';

/**
 * A certificate from TLS, such as `PeerCertificate` of `node:tls` or gRPC's `sslPeerCertificate`.
 */
export interface PresentedCertificate {
  /** The certificate in DER; missing if the peer presented none. */
  readonly raw?: Uint8Array;
}

/**
 * The principal of a certificate, or the reason why it has none. The reason may be told to the
 * peer.
 */
export type Authentication = { readonly principal: Principal } | { readonly refused: string };

export interface AuthenticatorSettings {
  /**
   * Name of the cluster, which is the trust domain of its nodes' SPIFFE ids. Nodes of other
   * clusters are refused.
   */
  readonly cluster: string;
  /**
   * Whether a client's certificate may have no extended key usage, which allows every use by RFC
   * 5280 §4.2.1.12. A node's certificate always needs it. Default: false.
   */
  readonly allowsMissingUsage?: boolean;
}

/** Number of cached certificates, far more than a server has connections. */
const rememberedMax = 10_000;

/**
 * Reads the principal from a certificate that TLS has verified: a node's from its SPIFFE id, a
 * client's from its common name. It does not check validity dates and signatures, which TLS does.
 */
export class Authenticator {
  readonly #settings: Required<AuthenticatorSettings>;
  readonly #remembered: Recent<Authentication> = new Recent(rememberedMax);

  /** @throws AuthError `settings` when the cluster's name cannot be a SPIFFE trust domain */
  constructor({ cluster, allowsMissingUsage = false }: AuthenticatorSettings) {
    requireClusterName(cluster);
    this.#settings = { cluster, allowsMissingUsage };
  }

  authenticate({ raw }: PresentedCertificate): Authentication {
    if (raw === undefined) return { refused: 'there is no certificate' };
    const key = createHash('sha256').update(raw).digest('base64');
    const remembered = this.#remembered.get(key);
    if (remembered !== undefined) return remembered;
    const answer = authenticate(raw, this.#settings);
    this.#remembered.set(key, answer);
    return answer;
  }
}

/** @throws AuthError `settings` */
function requireClusterName(cluster: string): void {
  if (typeof cluster === 'string' && parseNodeUri(`spiffe://${cluster}/node/n`) !== undefined) return;
  throw new AuthError(
    'settings',
    `expected 1 to 255 lower-case letters, digits, dots, dashes and underscores as the cluster's name, got "${cluster}"`,
  );
}

function authenticate(
  der: Uint8Array,
  { cluster, allowsMissingUsage }: Required<AuthenticatorSettings>,
): Authentication {
  let holder: Holder;
  try {
    holder = readHolder(der);
  } catch (error) {
    return { refused: wordsOf(error) };
  }
  if (holder.isAuthority) return { refused: 'it is a CA certificate, which identifies no node or client' };
  const isExempt = allowsMissingUsage && holder.extendedKeyUsages.length === 0;
  if (!isExempt && !holder.extendedKeyUsages.includes(clientAuth)) {
    return { refused: 'its extended key usage lacks clientAuth: issue it for clients' };
  }
  return holder.uris.some((uri) => /^spiffe:/i.test(uri)) ? asNode(holder, cluster) : asClient(holder);
}

function asNode({ uris, extendedKeyUsages }: Holder, cluster: string): Authentication {
  if (uris.length > 1) return { refused: `it has ${uris.length} URIs, expected one for a node` };
  const node = parseNodeUri(uris[0]!);
  if (node === undefined) {
    return { refused: `its SPIFFE id is not of the form spiffe://${cluster}/node/<id>` };
  }
  if (node.cluster !== cluster)
    return { refused: `it belongs to a node of cluster ${node.cluster}, expected ${cluster}` };
  if (!extendedKeyUsages.includes(serverAuth)) {
    return { refused: 'its extended key usage lacks serverAuth: a node needs serverAuth and clientAuth' };
  }
  return { principal: { kind: 'node', ...node } };
}

function asClient({ commonNames }: Holder): Authentication {
  if (commonNames.length !== 1) {
    return { refused: `it has ${commonNames.length} common names, expected one for a client` };
  }
  const [subject] = commonNames as [string];
  const problem = subjectProblem(subject);
  return problem === undefined
    ? { principal: { kind: 'client', subject } }
    : { refused: `its common name cannot be a subject: ${problem}` };
}
