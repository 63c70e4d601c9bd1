/**
 * Kills this process when it exceeds 512 MiB or two minutes, even if its main thread hangs in
 * native code. Tests of such hangs load this file with `node --import`.
 */
import { writeSync } from 'node:fs';
import { isMainThread, Worker } from 'node:worker_threads';

const residentBytesMax = 512 * 2 ** 20;
const secondsMax = 120;

function check() {
  const [bytes, seconds] = [process.memoryUsage.rss(), Math.round(process.uptime())];
  if (bytes <= residentBytesMax && seconds <= secondsMax) return;
  writeSync(2, `killed with ${bytes} bytes of memory after ${seconds} s\n`);
  process.kill(process.pid, 'SIGKILL');
}

if (isMainThread) new Worker(new URL(import.meta.url), { execArgv: [] }).unref();
else setInterval(check, 20);
