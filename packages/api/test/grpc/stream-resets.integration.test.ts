import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { it } from 'vitest';

const limits = new URL('../../../../scripts/test-setup/process-limits.mjs', import.meta.url).href;
const cwd = fileURLToPath(new URL('.', import.meta.url));

it.for([
  'a server loses a connection with unsent responses',
  'a server loses a TLS connection with unsent responses',
  'a server cancels a call while its socket is full',
  'a client cancels a call while its socket is full',
])('the process goes on when %s', async (scenario, { expect }) => {
  const args = ['--conditions=@commitlog/source', '--import', limits, '--import', 'tsx', 'reset-scenarios.ts'];
  const { stdout } = await promisify(execFile)(process.execPath, [...args, scenario], { cwd });
  expect(stdout).toBe('done\n');
});
