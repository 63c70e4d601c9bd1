/**
 * Run by network.integration.test.ts in a network namespace of its own: sends datagrams between two
 * nodes, and prints which of them arrive.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Network } from '../../cluster/network.js';

/**
 * Prints each datagram that it receives, and sends one for each line that it reads: `HOST TEXT`.
 */
const peer = `
const socket = require('node:dgram').createSocket('udp4').bind(7000, () => console.log('ready'));
socket.on('message', (text) => console.log(String(text)));
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const space = line.indexOf(' ');
  socket.send(line.slice(space + 1), 7000, line.slice(0, space));
});`;

const network = await Network.create(process.argv[2]!);
const received: string[] = [];
const peers = new Map<string, ChildProcess>();
for (const name of ['a', 'b']) {
  const [command, ...args] = [...(await network.placeOf(name)).command, process.execPath, '-e', peer];
  const child = spawn(command!, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout! });
  await once(lines, 'line');
  lines.on('line', (line) => received.push(line));
  peers.set(name, child);
}

const both = ['a to b', 'b to a'];
const before = await exchange(both);
await network.cut(['a', 'b']);
const whileCut = await exchange(['b to a']);
await network.heal();
const healed = await exchange(both);
for (const child of peers.values()) {
  child.kill();
  await once(child, 'exit');
}
await network.close();
console.log(JSON.stringify({ before, whileCut, healed }));

/** Sends datagrams both ways until the expected ones have arrived, and at least ten times. */
async function exchange(expected: readonly string[]): Promise<string[]> {
  received.length = 0;
  for (let round = 1; round <= 10 || !expected.every((text) => received.includes(text)); round += 1) {
    await send('a', 'b');
    await send('b', 'a');
    await sleep(20);
  }
  return [...new Set(received)].sort();
}

async function send(from: string, to: string): Promise<void> {
  const { host } = await network.placeOf(to);
  peers.get(from)!.stdin!.write(`${host} ${from} to ${to}\n`);
}
