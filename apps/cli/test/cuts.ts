import type { Commitlog } from '@commitlog/client';
import { onTestFinished, vi } from 'vitest';

/** Until the test ends, all backups run as in a cluster whose upgrade is not final. */
export function withoutCuts({ logs }: Pick<Commitlog, 'logs'>): void {
  const spy = vi.spyOn(Object.getPrototypeOf(logs) as typeof logs, 'takeCut').mockResolvedValue(undefined);
  onTestFinished(() => spy.mockRestore());
}

/** Makes a change after the next cut, before the backup copies anything. */
export function afterNextCut({ logs }: Pick<Commitlog, 'logs'>, change: () => Promise<unknown>): void {
  const prototype = Object.getPrototypeOf(logs) as typeof logs;
  const takeCut = Reflect.get(prototype, 'takeCut');
  const spy = vi.spyOn(prototype, 'takeCut').mockImplementationOnce(async function (this: typeof logs, options) {
    const cut = await takeCut.call(this, options);
    await change();
    return cut;
  });
  onTestFinished(() => spy.mockRestore());
}
