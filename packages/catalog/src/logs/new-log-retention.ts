import type { LogSettings } from '../records/catalog-types.js';
import { defaultSettings, mergedSettings, startsArchiving } from './log-settings.js';

/*
 * A node can have a default retention for new logs. It is copied into the record of a log at its
 * creation, so a later change of the default affects no log. A repeated creation compares only the
 * settings that its caller gives, so it also succeeds on a node with another default.
 */

type Retention = LogSettings['retention'];

/**
 * Completes the settings of a new log. A given retention replaces the default as a whole, so `{}`
 * means no limits. Compaction and archives exist to keep old records, so their logs get no default.
 */
export function newLogSettings(given: Partial<LogSettings>, retention: Retention = {}): LogSettings {
  const keepsOldRecords = given.compaction !== undefined || startsArchiving(given);
  return mergedSettings(keepsOldRecords ? defaultSettings : { ...defaultSettings, retention }, given);
}

/** The default for a fork, raised so that the fork keeps its records as long as its source does. */
export function forkRetention(source: Retention, byDefault: Retention): Retention {
  const retention: { maxAgeMs?: number; maxBytes?: number } = {};
  for (const limit of ['maxAgeMs', 'maxBytes'] as const) {
    const [ofSource, ofDefault] = [source[limit], byDefault[limit]];
    if (ofSource !== undefined && ofDefault !== undefined) retention[limit] = Math.max(ofSource, ofDefault);
  }
  return retention;
}
