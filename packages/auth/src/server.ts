/**
 * What a server needs: everything of `@commitlog/auth` but the certificate authority and
 * `readListedCertificates`. Their library for certificates takes long to load.
 *
 * @packageDocumentation
 */
export {
  AccessControl,
  type AccessControlComponents,
  type AccessControlSettings,
  openAccessControl,
} from './acl/access-control.js';
export { formerSourceOf, groupRuleName, type NameKind, parseRuleName } from './acl/names.js';
export type { Decision } from './acl/policy.js';
export { type Audit, type AuditEvent, type AuditRecord, AuditTrail, type AuditTrailSettings } from './audit.js';
export {
  type Authentication,
  Authenticator,
  type AuthenticatorSettings,
  type PresentedCertificate,
} from './authenticator.js';
export { defaultModelPath, defaultPolicyPath } from './default-files.js';
export { AuthError, type AuthErrorCode } from './errors.js';
export { anonymous, type Principal, subjectOf } from './principal.js';
export type { SmallFile } from './small-file.js';
export type { CredentialPaths } from './tls/credential-files.js';
export { type KeyPair, readKeyPair } from './tls/key-pair.js';
export type { PresentedChain } from './tls/peer.js';
export {
  openServerTls,
  ServerTls,
  type ServerTlsComponents,
  type ServerTlsSettings,
  type ServerTlsStatus,
} from './tls/server-tls.js';
export { type Validity, validityOf } from './tls/validity.js';
export type { IssuerOutage } from './token/issuer-keys.js';
export { type TokenKey, TokenKeys, type TokenKeysComponents } from './token/token-keys.js';
export type { TokenRights } from './token/token-rights.js';
export {
  type CreatedToken,
  type TokenAnswer,
  type TokenIssuer,
  type TokenRequest,
  Tokens,
  type TokensComponents,
  type TokensSettings,
  type VerifiedToken,
} from './token/tokens.js';
export { WatchedFiles, type WatchedFilesComponents, type WatchedFilesSettings } from './watched-files.js';
