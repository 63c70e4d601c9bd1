import { archiveAgeSyntax, archiveConflict, parseArchiveAge } from '@commitlog/api';
import type { LogSettings } from '@commitlog/broker';
import { byteUnits, clearerUnit, parseQuantity, timeUnits, type Units } from '@commitlog/runtime';
import { invalid, isSet, type Parameters, wholeNumber } from './parameters.js';

/* Reads the settings of a log from the parameters of a request. */

/** @param before has the limits and ages that stay if no parameter changes them */
export function settingsOf(parameters: Parameters, before?: LogSettings): Partial<LogSettings> {
  const { replicas, retention: age, 'max-bytes': size, 'archive-after': archiveAge } = parameters;
  const maxAgeMs = age === undefined ? before?.retention.maxAgeMs : limitOf(parameters, 'retention', timeUnits);
  const maxBytes = size === undefined ? before?.retention.maxBytes : limitOf(parameters, 'max-bytes', byteUnits);
  const retention = { ...(maxAgeMs !== undefined && { maxAgeMs }), ...(maxBytes !== undefined && { maxBytes }) };
  const archive = archiveAge === undefined ? undefined : archiveOf(archiveAge);
  const conflict = archiveConflict(maxAgeMs, (archive ?? before?.archive)?.afterMs);
  if (conflict !== undefined && (age ?? archiveAge) !== undefined) throw invalid('retention', conflict);
  const turnsCompactionOn = isSet(parameters, 'compact') && before?.compaction === undefined;
  if (turnsCompactionOn && (maxAgeMs ?? maxBytes) !== undefined && (age ?? size) === undefined) {
    throw invalid('compact', 'the retention would also remove the current value of a key: lift it, or give it again');
  }
  return {
    // The catalog checks the values.
    ...(replicas !== undefined && { replicas: wholeNumber(parameters, 'replicas') as LogSettings['replicas'] }),
    ...((age !== undefined || size !== undefined) && { retention }),
    ...(isSet(parameters, 'compact') && { compaction: before?.compaction ?? {} }),
    ...(archive && { archive }),
  };
}

function archiveOf(age: string): NonNullable<LogSettings['archive']> {
  requireClearUnit('archive-after', age, timeUnits);
  const afterMs = parseArchiveAge(age);
  if (afterMs !== undefined) return afterMs === 'off' ? {} : { afterMs };
  throw invalid('archive-after', `expected ${archiveAgeSyntax}, got "${age.slice(0, 100)}"`);
}

/** @returns `undefined` if there is no limit */
export function limitOf(parameters: Parameters, name: string, units: Units): number | undefined {
  const text = parameters[name];
  if (text === undefined || text === 'unlimited') return undefined;
  requireClearUnit(name, text, units);
  const value = parseQuantity(text, units);
  if (value !== undefined && Number.isSafeInteger(value) && value > 0) return value;
  throw invalid(name, `expected ${units.examples}, or unlimited, got "${text.slice(0, 100)}"`);
}

function requireClearUnit(name: string, text: string, units: Units): void {
  const clearer = clearerUnit(text, units);
  if (clearer !== undefined) throw invalid(name, `expected ${clearer}, got "${text.slice(0, 100)}"`);
}
