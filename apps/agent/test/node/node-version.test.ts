import { expect, it, vi } from 'vitest';
import { checkNodeVersion } from '../../src/node/node-version.js';

/** What the check prints, and its exit status. */
function checked(node: string, canRun = true): unknown[] {
  const results: unknown[] = [];
  const note = (result: unknown) => results.push(result);
  vi.stubGlobal('process', {
    versions: { node },
    stderr: { write: note },
    exit: note,
    ...(canRun && { getBuiltinModule() {} }),
  });
  try {
    checkNodeVersion();
  } finally {
    vi.unstubAllGlobals();
  }
  return results;
}

it.each(['20.20.0', '22.13.0', '24.0.0', '26.1.0'])('accepts Node.js %s', (version) => {
  expect(checked(version)).toEqual([]);
});

it.each(['20.19.5', '22.12.0', '23.11.0'])('warns of Node.js %s', (version) => {
  expect(checked(version)).toEqual([expect.stringMatching(`warning: expected .* found ${version}`)]);
});

it('exits on a version that cannot load the program', () => {
  expect(checked('21.7.3', false)).toEqual([expect.stringMatching(/^commitlog: expected .* found 21\.7\.3/), 2]);
});
