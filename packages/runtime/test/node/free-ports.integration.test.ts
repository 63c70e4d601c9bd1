import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { freePorts, nodeDatagrams, nodeStreams } from '../../src/node/index.js';

const host = '127.0.0.1';

test('returns ports for TCP and UDP outside the range of outgoing connections', async () => {
  const ports = await freePorts(20);
  expect(new Set(ports).size).toBe(20);
  for (const port of ports) {
    expect(port).toBeGreaterThanOrEqual(10_000);
    expect(port).toBeLessThan(30_000);
    const listener = await nodeStreams.listen({ host, port }, (stream) => stream.destroy());
    const socket = await nodeDatagrams.bind({ host, port }, () => {});
    await Promise.all([listener.close(), socket.close()]);
  }
});

test('never returns a port twice', async () => {
  const ports = (await Promise.all(Array.from({ length: 50 }, () => freePorts(10)))).flat();
  expect(new Set(ports).size).toBe(500);
});

test('never returns the same port to two processes that run at the same time', async () => {
  const module = fileURLToPath(new URL('../../src/node/index.ts', import.meta.url));
  const program = `
    import { freePorts } from ${JSON.stringify(module)};
    console.log(JSON.stringify(await freePorts(900)));
    process.stdin.resume();`;
  const flags = ['--import', 'tsx', '--input-type=module', '--eval', program];
  const processes = [1, 2].map(() => spawn(process.execPath, flags, { stdio: ['pipe', 'pipe', 'inherit'] }));
  const lines = await Promise.all(processes.map(({ stdout }) => once(createInterface(stdout), 'line')));
  for (const { stdin } of processes) stdin.end();
  const ports = lines.flatMap(([line]) => JSON.parse(line) as number[]);
  expect(new Set(ports).size).toBe(1800);
});
