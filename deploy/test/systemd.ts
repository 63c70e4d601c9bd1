import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository, runIsolated } from './isolated.js';
import { blockOf } from './operations.js';
import { toolPath } from './tools.js';

/** Installs and runs the unit as docs/deploy.md says. systemd itself need not run here. */
export async function checkSystemd(): Promise<{ readonly exposure: number }> {
  const unit = readFileSync(join(repository, 'deploy/systemd/commitlog.service'), 'utf8');
  const field = (key: string): string => new RegExp(`^${key}=(.*)$`, 'm').exec(unit)![1]!;
  await toolPath('setfacl');
  // The first node of a cluster, on this machine.
  const configuration = blockOf('## Configuration', 'yaml')
    .replaceAll('10.0.0.1', '127.0.0.1')
    .replace(/^join: .*$/m, 'bootstrap: true\nbootstrap-wait: 0 s');
  const out = await runIsolated('systemd.sh', {
    COMMANDS: blockOf('## systemd', 'sh'),
    CONFIGURATION: configuration,
    EXEC_START: field('ExecStart'),
    EXEC_RELOAD: field('ExecReload').replaceAll('$$', '$'),
  });
  return { exposure: Number(/exposure level[^:]*: ([\d.]+)/.exec(out)![1]) };
}
