import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { withImage } from './image.js';
import { repository, runIsolated } from './isolated.js';
import { blockOf } from './operations.js';
import { toolPath } from './tools.js';

const run = promisify(execFile);

/**
 * Checks compose.yaml by Compose's schema, and runs its services with the commands of
 * docs/deploy.md. Grafana is not run.
 */
export async function checkCompose(): Promise<{ readonly services: number }> {
  const flags = ['-f', join(repository, 'deploy/compose.yaml'), '--profile', '*', 'config', '--format', 'json'];
  const { stdout } = await run(await toolPath('docker-compose'), flags);
  await toolPath('prometheus');
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  await withImage(architecture, async (image) => {
    const commands = blockOf('## Docker Compose', 'sh');
    await runIsolated('compose-run.ts', { IMAGE: JSON.stringify(image), PROJECT: stdout, COMMANDS: commands });
  });
  return { services: Object.keys(JSON.parse(stdout).services).length };
}
