/**
 * A process that locks a directory. It prints `ready` and reads commands: `take` locks and prints
 * `taken` or the error; `check` prints `free` or the error; `release` releases; `starve` opens
 * files until two descriptors are left (`starve wholly`: none); `feed` closes them; `drop root`
 * continues as the directory's owner; `keep checking` checks until it is killed. It ends with its
 * standard input.
 */
import { closeSync, openSync, statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Lock } from '../../src/index.js';
import { nodeFiles } from '../../src/node/index.js';

const directory = process.argv[2]!;
let lock: Lock | undefined;
const hoarded: number[] = [];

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
    } else if (command === 'check') {
      await nodeFiles.requireUnlocked!(directory);
      console.log('free');
    } else if (command === 'keep checking') {
      console.log('checking');
      // Only the effect on other processes matters.
      for (;;) await nodeFiles.requireUnlocked!(directory).catch(() => {});
    } else if (command === 'release') {
      await lock?.release();
      console.log('released');
    } else if (command === 'drop root') {
      process.setuid!(statSync(directory).uid);
      console.log('dropped');
    } else if (command === 'feed') {
      for (const descriptor of hoarded.splice(0)) closeSync(descriptor);
      console.log('fed');
    } else {
      starve(command === 'starve' ? 2 : 0);
      console.log('starved');
    }
  } catch (error) {
    console.log(String(error));
  }
}
process.exit();
