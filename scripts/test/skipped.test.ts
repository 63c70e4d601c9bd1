import { join } from 'node:path';
import { expect, it } from 'vitest';
import { skippedIn } from '../test-runner/skipped.mjs';
import { root } from '../workspace.mjs';

it.each([
  { statuses: ['passed', 'failed'], lines: [] },
  { statuses: ['passed', 'skipped'], lines: ['skipped a.test.ts: test 1'] },
  { statuses: ['skipped', 'passed', 'todo', 'pending'], lines: ['skipped a.test.ts: test 0 (and 2 more)'] },
])('names the skipped tests among $statuses', ({ statuses, lines }) => {
  const assertionResults = statuses.map((status, at) => ({ fullName: `test ${at}`, status, failureMessages: [] }));
  expect(skippedIn({ name: join(root, 'a.test.ts'), status: 'passed', assertionResults })).toEqual(lines);
});
