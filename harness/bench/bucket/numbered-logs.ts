import type { Commitlog } from '@commitlog/client';
import { forEachNumber } from '../../../scripts/kit/load.js';
import { value } from '../records.js';

export function logNumbered(number: number): string {
  return `log-${number}`;
}

/** Creates the logs from `first` to before `next`, with one record each. */
export function createLogs(sdk: Commitlog, first: number, next: number): Promise<void> {
  return forEachNumber({ count: next - first, inFlight: 250 }, async (at) => {
    const name = logNumbered(first + at);
    await sdk.logs.create(name);
    const log = sdk.log(name);
    await log.append(value);
    await log.close();
  });
}
