/**
 * Runs the image in `$IMAGE` (see image.ts), and the lines `docker run …` in `$COMMANDS`. The
 * caller has isolated this process.
 */
import { chownSync, mkdtempSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Network } from '../../harness/cluster/network.js';
import { Container } from './container.js';
import type { Image } from './image.js';

const image = JSON.parse(process.env.IMAGE!) as Image;
const { Healthcheck, User, Volumes } = image.config;
if (User === '' || User.startsWith('0')) throw new Error(`the image runs as the user "${User}"`);
const [kind, ...healthCommand] = Healthcheck?.Test ?? [];
if (kind !== 'CMD') throw new Error('the image has no HEALTHCHECK');

const dir = mkdtempSync(join(tmpdir(), 'commitlog-image-'));
const network = await Network.create(dir);
const place = await network.placeOf('n1');

// A new volume has the owner of the image's directory.
const [path] = Object.keys(Volumes);
const { uid, gid } = statSync(join(image.root, path!));
const source = mkdtempSync(join(dir, 'volume-'));
chownSync(source, uid, gid);
const volumes = [{ source, target: path! }];

const run = async (command: readonly string[], entrypoint?: readonly string[]): Promise<string> => {
  const container = await Container.start(image, place, { volumes, entrypoint, command });
  const status = await container.ended();
  if (status !== 0) throw new Error(`${command.join(' ')} ended with status ${status}: ${container.output}`);
  return container.output;
};
const shell = (command: string): Promise<string> => run([command], ['/bin/sh', '-c']);

const documented = [...process.env.COMMANDS!.matchAll(/^docker run --rm commitlog (.*)$/gm)];
if (documented.length === 0) throw new Error('the docs have no command that runs the image');
for (const [, command] of documented) await run(command!.split(' '));

const flags = ['agent', '--insecure', '--node-id', 'n1', '--bootstrap', '--bootstrap-wait', '0s'];
const node = await Container.start(image, place, { volumes, command: flags });
for (;;) {
  const isHealthy = await run(healthCommand, []).then(
    () => true,
    () => false,
  );
  if (isHealthy) break;
  if (!node.isRunning) throw new Error(`the node has ended: ${node.output}`);
  await sleep(100);
}
await shell('echo hello | commitlog produce --insecure');
const records = await shell('commitlog consume --insecure');
if (records !== 'hello\n') throw new Error(`expected the record "hello", found ${JSON.stringify(records)}`);
if (node.output.includes('slower checksums')) throw new Error(`the node lacks a package: ${node.output}`);
const status = await node.stop();
if (status !== 0) throw new Error(`SIGTERM ended the node with status ${status}: ${node.output}`);
// The kernel ends what is left with this process.
process.exit();
