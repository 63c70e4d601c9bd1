/**
 * Authentication by certificates and tokens, mutual TLS for gRPC servers, access control with
 * Casbin, and a small certificate authority.
 *
 * @packageDocumentation
 */
export { type ListedCertificates, readListedCertificates } from './crl/listed-certificates.js';
export {
  Authority,
  type AuthorityComponents,
  createAuthority,
  type Issued,
  type IssuedBefore,
  openAuthority,
  saveIssued,
} from './pki/authority.js';
export type { WebCrypto } from './pki/keys.js';
export type { CertificateIdentity } from './pki/profile.js';
export * from './server.js';
