import { randomBytes } from 'node:crypto';
import type { LogHandle } from '@commitlog/client';
import { forEachNumber } from '../../../scripts/kit/load.js';

const valueBytes = 1000;
const recordsPerBatch = 250;

/** Compression gains nothing on these values. @returns the number of records */
export async function appendRandom(log: LogHandle, megabytes: number): Promise<number> {
  const count = (megabytes * 1e6) / (valueBytes * recordsPerBatch);
  await forEachNumber({ count, inFlight: 8 }, () => log.appendBatch(randomBatch()));
  return count * recordsPerBatch;
}

function randomBatch(): { value: Buffer }[] {
  const noise = randomBytes(valueBytes * recordsPerBatch);
  return Array.from({ length: recordsPerBatch }, (_, at) => ({
    value: noise.subarray(at * valueBytes, (at + 1) * valueBytes),
  }));
}
