import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { freePorts } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { lastLine, packageDirectory, program, scratch, typed } from '../command-line.js';

it('passes all arguments to the agent, also flags that other commands have', async () => {
  const { out } = await typed(['agent', '--tls-ca', 'ca.crt', '--insecure', '--retention-max-age', '7 d', '--help']);
  expect(out).toBe('agent --tls-ca ca.crt --insecure --retention-max-age 7 d --help\n');
});

it('-C refuses a missing directory with exit status 2', async () => {
  expect(await typed(['-C', '/nowhere', 'agent', '--insecure'])).toEqual({
    status: 2,
    out: '',
    err: 'commitlog: /nowhere cannot be read: it does not exist\n',
  });
});

it('runs a node in a directory below -C until it is asked to stop', async () => {
  const { dir } = await scratch();
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const settings = `--insecure --node-id n1 --data-dir data --bootstrap --bootstrap-wait 0s --target-voters 1 --listen ${address} --admin-addr 127.0.0.1:0`;
  const child = spawn(process.execPath, [program, '-C', dir, 'agent', ...settings.split(' ')], {
    cwd: packageDirectory,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  const said: Buffer[] = [];
  child.stderr.on('data', (chunk: Buffer) => said.push(chunk));
  await expect.poll(() => Buffer.concat(said).toString()).toContain('"serving"');

  // The node serves before it is elected.
  const status = () => typed(['cluster', 'status', '--insecure', '--servers', address, '--json']);
  await expect.poll(async () => (await status()).status).toBe(0);
  expect(lastLine((await status()).out)).toMatchObject({ nodeId: 'n1', leaderId: 'n1', voters: 1 });
  child.kill('SIGINT');
  expect(await once(child, 'close')).toEqual([0, null]);
  // `log inspect` accepts the data directory.
  expect(lastLine((await typed(['log', 'verify', 'data', '--json'], { cwd: dir })).out)).toMatchObject({
    isSound: true,
    dir: `${dir}/data/logs/default/log`,
  });
});
