/** Uploads and downloads objects of random bytes, and prints both times as JSON. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { S3Bucket } from '@commitlog/bucket/s3';
import { forEachNumber } from '../../../scripts/kit/load.js';

/** As in a backup: objects of about 8 MiB, and 32 MiB in flight. */
const objectBytesMax = 8 * 2 ** 20;
const inFlight = 4;

const [url, bytes] = process.argv.slice(2);
const count = Math.ceil(Number(bytes) / objectBytesMax);
const content = randomBytes(Math.round(Number(bytes) / count));
const bucket = new S3Bucket({ url: url! }, { environment: process.env });

async function secondsOf(transfer: (key: string) => Promise<unknown>): Promise<number> {
  // Loading the library does not count.
  await transfer('warm-up');
  const beganMs = performance.now();
  await forEachNumber({ count, inFlight }, (at) => transfer(String(at)));
  return (performance.now() - beganMs) / 1000;
}

const upload = await secondsOf((key) => bucket.put(key, content));
const download = await secondsOf(async (key) => assert.equal((await bucket.get(key)).length, content.length));
bucket.close();
console.log(JSON.stringify({ upload, download }));
