import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { freePorts } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { commitlog, type Result, scratch, typed } from '../command-line.js';

/** Runs `commitlog dev` in the background. `stop` is Ctrl-C. */
function dev(args: readonly string[], cwd: string): { readonly stop: () => Promise<Result> } {
  const interruption = new AbortController();
  const running = typed(['dev', ...args], { cwd, interruption: interruption.signal });
  const stop = (): Promise<Result> => {
    interruption.abort();
    return running;
  };
  onTestFinished(async () => {
    await stop();
  });
  return { stop };
}

it('runs a healthy server, and the commands that it prints work; data is kept', async () => {
  const { dir } = await scratch();
  const [port] = await freePorts(1);
  const flags = ['--insecure', '--servers', `127.0.0.1:${port}`];
  const first = dev(['--port', `${port}`], dir);
  // These commands are typed before the server is ready: they wait for it.
  const [appended, status] = await Promise.all([
    typed(['produce', ...flags, '--deadline', '60s'], { input: [Buffer.from('hello\n')] }),
    typed(['cluster', 'status', ...flags, '--wait']),
  ]);
  expect(appended).toMatchObject({ status: 0, out: 'appended 1 record, offset 0\n' });
  expect(status).toMatchObject({ status: 0, out: expect.stringMatching(/^The only voter is up/) });
  const { status: ended, out, err } = await first.stop();
  expect({ ended, err }).toEqual({ ended: 0, err: '' });
  expect(out).toContain(`data      ${join(dir, 'commitlog-dev')}\n`);
  expect(existsSync(join(dir, 'commitlog-dev'))).toBe(true);
  expect(out).toMatch(/^ {2}console {3}http:\/\/127\.0\.0\.1:\d+\/console$/m);
  const [, kafka] = /^ {2}kafka {5}(127\.0\.0\.1:\d+)$/m.exec(out)!;
  expect(out).toContain(`  kcat -b ${kafka} -t default -C\n`);
  const commands = out.match(/^ {2}.*commitlog .*$/gm)!.filter((line) => line.includes('--insecure'));
  expect(commands).toEqual([
    `  echo hello | commitlog produce ${flags.join(' ')}`,
    `  commitlog consume ${flags.join(' ')}`,
    `  commitlog cluster status ${flags.join(' ')}`,
  ]);

  dev(['--port', `${port}`], dir);
  expect(await typed(['consume', ...flags, '--deadline', '60s'])).toMatchObject({ status: 0, out: 'hello\n' });
});

it("takes another port for Kafka's clients if the usual one is in use", async () => {
  const { dir } = await scratch();
  const [port] = await freePorts(1);
  const broker = createServer().listen(9092, '127.0.0.1');
  onTestFinished(() => void broker.close());
  // Another program may have the port already, and may free it at any time.
  const isHeld = await once(broker, 'listening').then(Boolean, () => false);
  const running = dev(['--port', `${port}`], dir);
  await typed(['cluster', 'status', '--insecure', '--servers', `127.0.0.1:${port}`, '--wait']);
  const [, chosen] = /^ {2}kafka {5}127\.0\.0\.1:(\d+)$/m.exec((await running.stop()).out)!;
  expect(isHeld && chosen === '9092').toBe(false);
});

it('says when another program uses the port', async () => {
  const { dir } = await scratch();
  const [port] = await freePorts(1);
  dev(['--port', `${port}`], dir);
  await typed(['cluster', 'status', '--insecure', '--servers', `127.0.0.1:${port}`, '--wait']);
  const { status, err } = await typed(['dev', '--port', `${port}`, '--data-dir', 'other'], { cwd: dir });
  expect({ status, err }).toEqual({
    status: 2,
    err: `commitlog: the server cannot run: another program uses port ${port}: stop it, or choose another port with --port\n`,
  });
});

it.each([
  [['--port', '70000'], 'Expected a port from 1 to 65535'],
  [['--kafka-partitions', '1025'], 'Expected a number from 1 to 1024'],
  [['--data-dir', '', '--port', '70000'], 'Is a variable not set?'],
])('refuses dev %j', async (args, message) => {
  const { dir } = await scratch();
  const result = await typed(['dev', ...args], { cwd: dir, interruption: AbortSignal.abort() });
  expect(result).toMatchObject({ status: 2, err: expect.stringContaining(message) });
});

it('prints no line of gRPC when it cannot listen', async () => {
  const { dir } = await scratch();
  const [port] = await freePorts(1);
  const other = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const { status, err } = await commitlog(['dev', '--port', `${port}`, '--data-dir', dir]);
  expect(err).toMatch(/^commitlog: the server cannot run: another program uses port .*\n$/);
  expect(status).toBe(2);
});

it.each(['file', 'file/data'])('says that a file is in the place of the data directory %s', async (dataDir) => {
  const { dir } = await scratch();
  const [port] = await freePorts(1);
  await writeFile(join(dir, 'file'), '');
  const { status, err } = await typed(['dev', '--port', `${port}`, '--data-dir', dataDir], { cwd: dir });
  expect(err).toMatch(/^commitlog: the server cannot run: .* there is a file in its place\. .*--data-dir\n$/);
  expect(status).toBe(2);
});
