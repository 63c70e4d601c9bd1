/**
 * Run by network.integration.test.ts in a network namespace of its own: sends datagrams between two
 * nodes, and between one of them and a client, and prints which of them arrive.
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
const places = {
  a: await network.placeOf('a'),
  b: await network.placeOf('b'),
  client: { host: '10.0.1.1', command: [] },
};
type Name = keyof typeof places;
for (const [name, place] of Object.entries(places)) {
  const [command, ...args] = [...place.command, process.execPath, '-e', peer];
  const child = spawn(command!, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout! });
  await once(lines, 'line');
  lines.on('line', (line) => received.push(line));
  peers.set(name, child);
}

const all = ['a to b', 'b to a', 'a to client', 'client to a'];
const before = await exchange(all);
await network.cut(['a', 'b']);
const whileCut = await exchange(['b to a', 'a to client', 'client to a']);
await network.heal();
await network.dropAnswers('a');
const withoutAnswers = await exchange(['a to b', 'b to a', 'client to a']);
await network.heal();
const healed = await exchange(all);
for (const child of peers.values()) {
  child.kill();
  await once(child, 'exit');
}
await network.close();
console.log(JSON.stringify({ before, whileCut, withoutAnswers, healed }));

/** Sends datagrams all ways until the expected ones have arrived, and at least ten times. */
async function exchange(expected: readonly string[]): Promise<string[]> {
  received.length = 0;
  for (let round = 1; round <= 10 || !expected.every((text) => received.includes(text)); round += 1) {
    for (const other of ['b', 'client'] as const) {
      send('a', other);
      send(other, 'a');
    }
    await sleep(20);
  }
  return [...new Set(received)].sort();
}

function send(from: Name, to: Name): void {
  peers.get(from)!.stdin!.write(`${places[to].host} ${from} to ${to}\n`);
}
