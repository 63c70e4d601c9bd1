import { editDistance } from '@commitlog/runtime';
import { type SettingPath, settings } from './settings.js';

/*
 * A setting has one name in three forms: `retention.max-age` is the flag `--retention-max-age`, the
 * variable `COMMITLOG_RETENTION_MAX_AGE`, and `max-age` below `retention` in the YAML file.
 */

export const settingPaths: readonly SettingPath[] = Object.keys(settings) as SettingPath[];

export function flagOf(path: string): string {
  return `--${path.replaceAll('.', '-')}`;
}

export function variableOf(path: string): string {
  return `COMMITLOG_${path.replaceAll(/[.-]/g, '_').toUpperCase()}`;
}

export function isSettingPath(path: string): path is SettingPath {
  return Object.hasOwn(settings, path);
}

/**
 * Names in the older commit log service that many clusters come from, and the settings that replace
 * them.
 */
const olderNames: Readonly<Record<string, SettingPath | 'config'>> = {
  'node-name': 'node-id',
  'bind-addr': 'listen',
  'rpc-port': 'listen',
  'start-join-addrs': 'join',
  'acl-model-file': 'acl.model',
  // As that service spelled it.
  'acl-mode-file': 'acl.model',
  'acl-policy-file': 'acl.policy',
  'server-tls-cert-file': 'tls.cert',
  'server-tls-key-file': 'tls.key',
  'server-tls-ca-file': 'tls.ca',
  'peer-tls-cert-file': 'tls.cert',
  'peer-tls-key-file': 'tls.key',
  'peer-tls-ca-file': 'tls.ca',
  'config-file': 'config',
};

/** What an unknown name probably means. */
export interface Suggestion {
  readonly path: string;
  /** Whether the name is one of the older service's. */
  readonly isOlder: boolean;
}

/** @param name a flag, a variable or a path that is not one of a setting */
export function suggestionFor(name: string): Suggestion | undefined {
  const wanted = letters(name);
  const older = Object.keys(olderNames).find((each) => letters(each) === wanted);
  if (older !== undefined) return { path: olderNames[older]!, isOlder: true };
  const near = settingPaths
    .map((path) => ({ path, distance: editDistance(wanted, letters(path)) }))
    .filter((each) => each.distance <= typosMax(each.path))
    .sort((one, other) => one.distance - other.distance)[0];
  return near && { path: near.path, isOlder: false };
}

/** A short word is one typo away from too many others. */
function typosMax(path: string): number {
  const { length } = letters(path);
  return length < 7 ? 0 : length < 12 ? 1 : 2;
}

/** What remains of a name in each of its forms. */
function letters(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]/g, '')
    .replace(/^commitlog/, '');
}
