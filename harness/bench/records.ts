import type { LogHandle } from '@commitlog/client';

/** The value of every record. */
export const value: Buffer = Buffer.alloc(256, 'x');

/** Appends records as fast as a producer can. */
export async function fill(log: LogHandle, count: number): Promise<void> {
  const producer = log.producer();
  for (let at = 0; at < count; at += 1) {
    if (at % 256 === 0) await producer.ready;
    void producer.append(value);
  }
  await producer.close();
}
