import type { Tokens } from '@commitlog/auth/server';
import type { AlarmWatch } from '@commitlog/cluster';

/** Raises an alarm while the keys of the external issuer of tokens cannot be loaded. */
export function issuerWatch(tokens: Pick<Tokens, 'issuerOutage'>): AlarmWatch {
  return {
    logging: { ended: "the keys of the tokens' issuer are loaded again", calmMs: 60_000 },
    alarms() {
      if (tokens.issuerOutage === undefined) return [];
      const { problem, keysLeftMs } = tokens.issuerOutage;
      const effect =
        keysLeftMs > 0
          ? `The last keys serve for another ${Math.ceil(keysLeftMs / 60_000)} min, unless the node restarts`
          : 'This node cannot accept its tokens';
      return [
        {
          kind: 'token-issuer',
          // The log also reports when the last keys expire.
          subject: keysLeftMs > 0 ? 'has keys' : 'has no keys',
          message: `The keys of the tokens' issuer cannot be loaded: ${problem}. ${effect}. Check the issuer, http.token-jwks and http.token-ca.`,
        },
      ];
    },
  };
}
