import { stringify } from 'yaml';

/**
 * Load this file with `import()`, so that only commands that print YAML wait for the library. The
 * library is CommonJS: in the bundle, `import('yaml')` would lack its named exports.
 */
export function toYaml(value: unknown): string {
  return stringify(value);
}
