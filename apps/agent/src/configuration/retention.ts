import type { Configuration } from './settings.js';

/** The limits of a retention, in the form of the catalog. A missing limit means unlimited. */
interface Limits {
  maxAgeMs?: number;
  maxBytes?: number;
}

/** @param section `retention` for the log `default`, `new-log-retention` for new logs */
export function retentionIn(configuration: Configuration, section: 'retention' | 'new-log-retention'): Limits {
  const [maxAgeMs, maxBytes] = [configuration[`${section}.max-age`], configuration[`${section}.max-bytes`]];
  const limits: Limits = {};
  if (maxAgeMs !== undefined) limits.maxAgeMs = maxAgeMs;
  if (maxBytes !== undefined) limits.maxBytes = maxBytes;
  return limits;
}
