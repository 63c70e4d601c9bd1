import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { sdkErrorTable } from '../src/error-table.js';

it('the reference lists every error with its meaning', () => {
  const page = readFileSync(new URL('../../../docs/reference/sdk.md', import.meta.url), 'utf8');
  const [, listed] = /^\| code \| meaning \|\n.*\n((?:\|.*\n)+)/m.exec(page)!;
  const withoutLinks = listed!.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1');
  const rows = Object.entries(sdkErrorTable).map(([code, { meaning }]) => `| \`${code}\` | ${meaning} |`);
  expect(withoutLinks.trimEnd().split('\n')).toEqual(rows);
});

it('gives each error of a server at most one code', () => {
  const serverCodes = Object.values(sdkErrorTable).flatMap(({ serverCodes = [] }) => serverCodes);
  expect(serverCodes).toEqual([...new Set(serverCodes)]);
});
