import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@commitlog/runtime/node';
import { describe, expect, it, onTestFinished } from 'vitest';

const command = fileURLToPath(new URL('../../../../dist/lib/main.js', import.meta.url));
const binary = { 'content-type': 'application/octet-stream' };
const patiently = { timeout: 120_000 };

function start(args: readonly string[], nodeOptions = '') {
  const env = { ...process.env, NODE_OPTIONS: `--inspect-port=127.0.0.1:0 ${nodeOptions}` };
  const child = spawn(process.execPath, [command, ...args], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  const started = { child, ended: once(child, 'close'), output: '' };
  child.stderr.on('data', (text) => {
    started.output += text;
  });
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await started.ended;
  });
  return started;
}

/** Resolves when the node serves, or has ended. */
async function startNode(flags: readonly string[] = [], nodeOptions = '') {
  const dir = await mkdtemp(join(tmpdir(), 'commitlog-signals-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const [grpc, admin, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
  const addresses = ['--listen', grpc, '--admin-addr', admin, '--http-addr', http];
  const place = flags.includes('--join') ? [] : ['--node-id', 'n1', '--bootstrap', '--bootstrap-wait', '0s'];
  const node = start(['agent', '--insecure', '--data-dir', dir, ...place, ...addresses, ...flags], nodeOptions);
  const hasEnded = (): boolean => (node.child.exitCode ?? node.child.signalCode) !== null;
  await expect.poll(() => node.output.includes('"serving"') || hasEnded(), patiently).toBe(true);
  const readiness = (): Promise<string> => fetch(`http://${admin}/readyz`).then((response) => response.text());
  return Object.assign(node, { grpc, readiness, url: `http://${http}/streams/default` });
}

const preload = (program: string): string => `--import=data:text/javascript,${encodeURIComponent(program)}`;

/** Sends a signal when the process begins to load the bulk of its code. */
const whileLoading = (signal: NodeJS.Signals): string =>
  preload(`
    process.getBuiltinModule('module').registerHooks({
      load(url, context, next) {
        if (/command-line|program-main/.test(url)) process.kill(process.pid, '${signal}');
        return next(url, context);
      },
    });`);

it('a node survives a reload while it loads', async () => {
  const node = await startNode([], whileLoading('SIGHUP'));
  expect(node.child.signalCode).toBe(null);
  node.child.kill('SIGHUP');
  await expect.poll(() => node.output, patiently).toContain('read certificates, policy and keyring again');
});

describe('the debugger', () => {
  it('stays closed after SIGUSR1 to a node that has just restarted itself', async () => {
    const node = await startNode([], preload(`if (globalThis.gc) process.kill(process.pid, 'SIGUSR1');`));
    expect(node.output).toContain('"serving"');
    expect(node.output).not.toContain('Debugger');
  });

  it('stays closed after SIGUSR1 to another command', async () => {
    const other = start(['--version'], whileLoading('SIGUSR1'));
    expect([await other.ended, other.output]).toEqual([[0, null], '']);
  });

  it('opens with --inspect', async () => {
    const { output } = await startNode([], '--inspect');
    const address = [...output.matchAll(/Debugger listening on ws:\/\/([\d.:]+)/g)].at(-1)![1];
    expect((await fetch(`http://${address}/json/version`)).status).toBe(200);
  });
});

describe('a stop', () => {
  const append = (url: string) => fetch(url, { method: 'POST', body: Uint8Array.of(1), headers: binary });

  it('begins with failing readiness, while HTTP clients are still served', async () => {
    const node = await startNode(['--stop-delay', '25s']);
    await expect.poll(async () => (await append(node.url)).status, patiently).toBe(204);
    node.child.kill('SIGTERM');
    await expect.poll(node.readiness, patiently).toContain('stopping');
    const { status, headers } = await append(node.url);
    expect([status, headers.get('connection')]).toEqual([204, 'close']);
  });

  it('waits by default on a node that has just joined, and has served HTTP clients', async () => {
    const first = await startNode();
    const node = await startNode(['--node-id', 'n2', '--join', first.grpc]);
    await expect.poll(async () => (await append(node.url)).status, patiently).toBe(204);
    node.child.kill('SIGTERM');
    expect(await node.ended).toEqual([0, null]);
    expect(node.output).toContain('stopping in 5 s');
  });

  it.each([
    ['waits for stop-delay', ['--stop-delay', '1ms'], 'SIGTERM', true],
    ['does not wait by default on a single node', [], 'SIGTERM', false],
    ['does not wait after Ctrl-C', ['--stop-delay', '25s'], 'SIGINT', false],
  ] as const)('%s', async (_, flags, signal, waits) => {
    const node = await startNode(flags);
    await fetch(node.url, { method: 'HEAD' });
    node.child.kill(signal);
    expect(await node.ended).toEqual([0, null]);
    expect(node.output.includes('until load balancers')).toBe(waits);
  });
});
