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
 * docs/deploy.md: alone, and with compose.kafka.yaml. Grafana is not run.
 */
export async function checkCompose(): Promise<{ readonly services: number }> {
  const plain = await projectOf('compose.yaml');
  const withKafka = await projectOf('compose.yaml', 'compose.kafka.yaml');
  for (const tool of ['prometheus', 'kcat'] as const) await toolPath(tool);
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  await withImage(architecture, async (image) => {
    const variables = { IMAGE: JSON.stringify(image), COMMANDS: blockOf('## Docker Compose', 'sh') };
    await runIsolated('compose-run.ts', { ...variables, PROJECT: plain });
    const commands = blockOf('## Kafka clients', 'sh');
    await runIsolated('compose-run.ts', { ...variables, PROJECT: withKafka, KAFKA_COMMANDS: commands });
  });
  return { services: Object.keys(JSON.parse(plain).services).length };
}

/** The files as Compose merges them, in JSON. */
async function projectOf(...names: readonly string[]): Promise<string> {
  const files = names.flatMap((name) => ['-f', join(repository, 'deploy', name)]);
  return (await run(await toolPath('docker-compose'), [...files, '--profile', '*', 'config', '--format', 'json']))
    .stdout;
}
