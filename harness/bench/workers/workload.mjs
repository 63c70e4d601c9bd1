/** The jobs, the handler and the timing. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

export const handlers = 200;
export const customers = 1000;
/** Time for a new worker to reach its speed, which is not measured. */
const leadInMs = 1000;
const sliceMs = 2000;
const text = 'x'.repeat(230);

/** About 256 bytes as JSON. */
export function jobOf(customer) {
  return { customer, text };
}

/**
 * @param backlog the number of waiting jobs that can succeed
 * @param start starts a worker with a handler, and returns an object with `close()`
 */
export async function measureSlice(backlog, start) {
  let done = 0;
  const worker = start(async () => {
    await sleep(1);
    done += 1;
  });
  while (done === 0) await sleep(10);
  await sleep(leadInMs);
  const rate = await measureRate(() => done);
  await worker.close();
  if (done >= backlog) throw new Error(`expected ${backlog} jobs to last for a slice: raise the backlog`);
  return rate;
}

/** @param countDone returns the number of jobs that a running worker has finished */
export async function measureRate(countDone) {
  const [doneBefore, beganMs] = [countDone(), performance.now()];
  await sleep(sliceMs);
  return { jobsPerSecond: Math.round((1000 * (countDone() - doneBefore)) / (performance.now() - beganMs)) };
}

/** Answers the commands of a `Driver`. Each may have a number as its argument. */
export async function serve(commands) {
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, argument] = line.split(' ');
    console.log(JSON.stringify((await commands[name](Number(argument))) ?? {}));
  }
  process.exit(0);
}
