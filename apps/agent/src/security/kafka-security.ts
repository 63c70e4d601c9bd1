import type { Security } from '@commitlog/api';
import { Authenticator } from '@commitlog/auth/server';
import type { Configuration } from '../configuration/settings.js';

/**
 * The node's security as Kafka's listeners apply it. They have an authenticator of their own,
 * because no other listener may accept a certificate without extended key usage.
 */
export function kafkaSecurity(configuration: Configuration, security: Security): Security {
  if (security === 'insecure') return security;
  const lenient = new Authenticator({ cluster: configuration['cluster-name'], allowsMissingUsage: true });
  if (configuration['kafka.allow-missing-eku']) return { ...security, authenticator: lenient };

  const authenticate: typeof security.authenticator.authenticate = (certificate) => {
    const answer = security.authenticator.authenticate(certificate);
    const wouldSettingHelp = 'refused' in answer && 'principal' in lenient.authenticate(certificate);
    return wouldSettingHelp
      ? { refused: 'it has no extended key usage: issue it with clientAuth, or set kafka.allow-missing-eku' }
      : answer;
  };
  return { ...security, authenticator: { authenticate } };
}
