import { KeyringFile } from '@commitlog/cluster';
import type { Clock, Files, Logger, Random } from '@commitlog/runtime';
import type { Configuration } from './configuration/settings.js';
import { HttpCertificate } from './http/http-certificate.js';
import { openSecurity } from './security/node-security.js';

interface PreflightComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly random?: Random;
  /** Called for each file that a start would accept with a warning. */
  readonly onWarning?: (warning: string) => void;
}

/** An insecure node draws a key for tokens. This check signs nothing with it. */
const zeros: Random = { uint32: () => 0, bytes: (count) => new Uint8Array(count) };

/**
 * Reads every file named by a configuration, as a start does: certificates, key, revocation lists,
 * access control, keyring. Changes nothing, and uses neither the network nor the data directory.
 *
 * @returns the id of the node
 * @throws AgentError, AuthError or MembershipError for the first file that a start would refuse
 */
export async function preflight(
  configuration: Configuration,
  { files, clock, random = zeros, onWarning }: PreflightComponents,
): Promise<{ readonly nodeId: string }> {
  const warn: Logger['warn'] = (fields, message) => {
    if ('reason' in fields) onWarning?.(`${String(fields.reason)}; ${message}`);
  };
  const logger: Logger = { debug() {}, info() {}, warn, error() {} };
  const security = await openSecurity(configuration, { files, clock, random, logger });
  await security.stop();
  const keyring = configuration['gossip.keyring'];
  if (keyring !== undefined) await KeyringFile.open(keyring, { files });
  if (configuration['http.addr'] !== undefined) {
    await HttpCertificate.open(configuration, { files, clock, logger });
  }
  return { nodeId: security.nodeId };
}
