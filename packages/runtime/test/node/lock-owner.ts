/**
 * A process that locks a directory. It prints `ready` and reads commands: `take` locks and prints
 * `taken` or the error; `release` releases; `starve` opens files until one descriptor is left
 * (`starve wholly`: none); `feed` closes them. It ends with its standard input. With the second
 * argument `without /proc`, it cannot read files there.
 */
import { closeSync, openSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { createInterface } from 'node:readline';
import type { Lock } from '../../src/index.js';
import { nodeFiles } from '../../src/node/index.js';

const directory = process.argv[2]!;
let lock: Lock | undefined;
const hoarded: number[] = [];

if (process.argv[3] === 'without /proc') {
  const { readFile } = fs;
  fs.readFile = ((path: string, encoding: 'utf8') =>
    readFile(path.startsWith('/proc/') ? '/no/such/file' : path, encoding)) as typeof readFile;
  syncBuiltinESMExports();
}

function starve(left: number): void {
  try {
    for (;;) hoarded.push(openSync('/dev/null', 'r'));
  } catch {
    for (const descriptor of hoarded.splice(0, left)) closeSync(descriptor);
  }
}

console.log('ready');
for await (const command of createInterface({ input: process.stdin })) {
  try {
    if (command === 'take') {
      lock = await nodeFiles.lock(directory);
      console.log('taken');
    } else if (command === 'release') {
      await lock?.release();
      console.log('released');
    } else if (command === 'feed') {
      for (const descriptor of hoarded.splice(0)) closeSync(descriptor);
      console.log('fed');
    } else {
      starve(command === 'starve' ? 1 : 0);
      console.log('starved');
    }
  } catch (error) {
    console.log(String(error));
  }
}
process.exit();
