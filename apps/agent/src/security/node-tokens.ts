import { TokenKeys, Tokens } from '@commitlog/auth/server';
import type { Clock, Files, Logger, Random } from '@commitlog/runtime';
import type { Configuration } from '../configuration/settings.js';

export interface NodeSecurityComponents {
  readonly files: Files;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The tokens for HTTP, with their keys. */
export interface NodeTokens {
  readonly tokens: Tokens;
  /** Absent if this cluster creates no tokens. `start` watches their file. */
  readonly keys: TokenKeys | undefined;
}

/** @throws AuthError for an invalid file of keys or CA certificates */
export async function openTokens(
  configuration: Configuration,
  { logger, ...components }: NodeSecurityComponents,
): Promise<NodeTokens> {
  const { 'http.token-keys': path, 'cluster-name': cluster, insecure } = configuration;
  const onRefused = (reason: string): void =>
    logger.error({ reason }, `cannot use the new keys for tokens, and keeps the previous ones: ${reason}`);
  const keys =
    path !== undefined
      ? await TokenKeys.open(path, { ...components, onRefused })
      : // Programs that create tokens can be tried out without a key file.
        insecure
        ? TokenKeys.random(components.random)
        : undefined;
  const { 'http.token-jwks': jwks, 'http.token-issuer': issuer, 'http.token-audience': audience } = configuration;
  const { 'http.token-ca': ca } = configuration;
  const external = jwks === undefined ? undefined : { jwks, ca, issuer: issuer!, audience: audience! };
  const tokens = new Tokens({ cluster, issuer: external }, { ...components, keys });
  await tokens.checkFiles();
  return { tokens, keys };
}
