import { X509Certificate } from 'node:crypto';
import { type Security, ServerCredentials } from '@commitlog/api';
import {
  type AuditRecord,
  AuditTrail,
  Authenticator,
  defaultModelPath,
  openAccessControl,
  openServerTls,
  type ServerTls,
  type ServerTlsComponents,
  subjectOf,
  type Tokens,
} from '@commitlog/auth/server';
import type { PeerCredentials } from '@commitlog/cluster';
import { AgentError } from '@commitlog/cluster';
import type { Logger } from '@commitlog/runtime';
import type { Configuration } from '../configuration/settings.js';
import { type NodeSecurityComponents, type NodeTokens, openTokens } from './node-tokens.js';
import { insecurePeers, openPeerTls } from './peer-tls.js';

/** Credentials and access control of a node. */
export interface NodeSecurity {
  readonly nodeId: string;
  readonly serverCredentials: ServerCredentials;
  readonly security: Security;
  readonly peers: PeerCredentials;
  /** For HTTP. */
  readonly tokens: Tokens;
  /** Absent without TLS. */
  readonly tls?: ServerTls;
  readonly audit?: AuditTrail;
  /** Reads all files again. Invalid files are logged, and change nothing. */
  reload(): Promise<void>;
  /** Call this after the server has stopped. */
  stop(): Promise<void>;
}

/** Audit events that say that a changed file has no effect. The operator must correct it. */
const fileProblems: ReadonlySet<AuditRecord['kind']> = new Set([
  'certificates-refused',
  'policy-refused',
  'revocations-kept',
]);

/**
 * @throws AgentError `settings` when the certificate belongs to another node than configured
 * @throws AuthError for invalid files
 */
export async function openSecurity(
  configuration: Configuration,
  components: NodeSecurityComponents,
): Promise<NodeSecurity> {
  const tokens = await openTokens(configuration, components);
  return configuration.insecure
    ? insecure(configuration, components, tokens)
    : await secure(configuration, components, tokens);
}

/** Allows everything. By default the settings ensure that the node only listens on loopback. */
function insecure(
  configuration: Configuration,
  { logger }: NodeSecurityComponents,
  { tokens, keys }: NodeTokens,
): NodeSecurity {
  const { 'node-id': nodeId, 'insecure-remote': isRemote, listen } = configuration;
  const who = isRemote ? 'Every machine that can connect has' : 'All users of this machine have';
  keys?.start();
  logger.warn({ listen }, `INSECURE: no TLS and no access control. ${who} full access`);
  return {
    nodeId: nodeId!,
    serverCredentials: ServerCredentials.createInsecure(),
    security: 'insecure',
    peers: insecurePeers(),
    tokens,
    reload: async () => {
      await keys?.reload();
    },
    stop: async () => {
      tokens.stop();
      await keys?.stop();
    },
  };
}

async function secure(
  configuration: Configuration,
  components: NodeSecurityComponents,
  { tokens, keys }: NodeTokens,
): Promise<NodeSecurity> {
  const { files, clock, logger } = components;
  const { 'tls.ca': ca, 'tls.cert': cert, 'tls.key': key, 'tls.crl': crl, 'acl.policy': policy } = configuration;
  const write = (record: AuditRecord): void =>
    logger[fileProblems.has(record.kind) ? 'warn' : 'info']({ audit: record }, `audit: ${record.kind}`);
  const audit = new AuditTrail({}, { clock, write });
  const authenticator = new Authenticator({ cluster: configuration['cluster-name'] });
  let nodeId = configuration['node-id'];
  const checkTrust = trustCheck(cert!, logger);
  const checkCertificate: CertificateCheck = (pem, problemOf) => {
    // Without a configured id, the first certificate sets it. Later ones must have the same id.
    nodeId = nodeOfCertificate(pem, { ...configuration, 'node-id': nodeId }, authenticator);
    checkTrust(pem, problemOf);
  };
  const tls = await openServerTls(
    { certificate: cert!, key: key!, authorities: ca!, ...(crl !== undefined && { revocations: crl }) },
    { files, clock, audit, checkCertificate },
  );
  const model = configuration['acl.model'] ?? defaultModelPath;
  const acl = await openAccessControl({ model, policy: policy! }, { files, clock, audit });
  const peers = await openPeerTls({
    authenticate: (certificate) => authenticator.authenticate(certificate),
    tls,
    onRefused: (error) =>
      logger.error(
        { error },
        'cannot use the new certificates for connections to other nodes: keeping the previous ones',
      ),
  });
  tls.start();
  acl.start();
  keys?.start();
  return {
    nodeId: nodeId!,
    serverCredentials: tls.credentials,
    security: {
      authenticator,
      authorizer: acl,
      onRefused: ({ method, peer, principal, why }) =>
        audit.record({
          kind: 'call-refused',
          subject: principal ? subjectOf(principal) : '',
          method,
          from: peer,
          reason: why,
        }),
    },
    peers,
    tokens,
    tls,
    audit,
    reload: async () => {
      await Promise.all([tls.reload(), acl.reload(), keys?.reload()]);
    },
    stop: async () => {
      peers.close();
      tokens.stop();
      await Promise.all([tls.stop(), acl.stop(), keys?.stop()]);
    },
  };
}

type CertificateCheck = NonNullable<ServerTlsComponents['checkCertificate']>;

/**
 * Refuses to replace a trusted certificate with an untrusted one. Without a trusted one to keep, it
 * only warns: the removal of a CA must apply, and a single node may have another CA than its
 * clients.
 */
function trustCheck(path: string, logger: Logger): CertificateCheck {
  let pemInUse: string | undefined;
  return (pem, problemOf) => {
    const problem = problemOf(pem);
    if (problem !== undefined) {
      const reason = `${path} fails verification with this node's tls.ca and tls.crl: ${problem}`;
      if (pemInUse !== undefined && problemOf(pemInUse) === undefined) throw new AgentError('settings', reason);
      logger.warn({ reason }, 'other nodes may refuse this node: check tls.ca, or install a new certificate');
    }
    pemInUse = pem;
  };
}

/** Returns the node id in the certificate, which must match a configured one. */
function nodeOfCertificate(
  pem: string,
  { 'tls.cert': path, 'node-id': expected, 'cluster-name': cluster }: Configuration,
  authenticator: Authenticator,
): string {
  const answer = authenticator.authenticate(new X509Certificate(pem));
  if ('refused' in answer || answer.principal.kind !== 'node') {
    const why = 'refused' in answer ? answer.refused : 'it belongs to a client';
    throw new AgentError('settings', `${path} has no certificate of a node of cluster "${cluster}": ${why}`);
  }
  const { nodeId } = answer.principal;
  if (expected === undefined || expected === nodeId) return nodeId;
  throw new AgentError('settings', `node-id is "${expected}", and ${path} is the certificate of "${nodeId}"`);
}
