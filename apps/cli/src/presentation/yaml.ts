import { stringify } from 'yaml';
import { hexOf, visibleLines } from './invisible.js';

/**
 * Load this file with `import()`, so that only commands that print YAML wait for the library. The
 * library is CommonJS: in the bundle, `import('yaml')` would lack its named exports.
 */
export function toYaml(value: unknown): string {
  const plain = stringify(value);
  if (visibleLines(plain) === plain) return plain;
  // Only double quotes allow escapes.
  const quoted = stringify(value, { defaultStringType: 'QUOTE_DOUBLE', doubleQuotedAsJSON: true });
  return visibleLines(quoted, (character) => `\\U${hexOf(character, 8)}`);
}
