import { expect, it, vi } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { checkNodeVersion } from '../../src/node/node-version.js';

/** What the check prints, and its exit status. */
function checked(node: string): unknown[] {
  const results: unknown[] = [];
  const note = (result: unknown) => results.push(result);
  vi.stubGlobal('process', { versions: { node }, stderr: { write: note }, exit: note });
  try {
    checkNodeVersion();
  } finally {
    vi.unstubAllGlobals();
  }
  return results;
}

const oldest = manifest.engines.node.replace('>=', '');

it.each([oldest, '26.16.0', '26.100.0', '27.0.0-nightly2027'])('accepts Node.js %s', (version) => {
  expect(checked(version)).toEqual([]);
});

it.each(['20.20.2', '24.21.3', '26.9.9', '26.15.0'])(
  'exits on Node.js %s, and names the version it needs',
  (version) => {
    expect(checked(version)).toEqual([
      `commitlog: expected Node.js ${oldest} or newer, found ${version}: upgrade Node.js\n`,
      2,
    ]);
  },
);
