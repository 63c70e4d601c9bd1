import { setImmediate as nextTurn } from 'node:timers/promises';
import { untilAborted } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { CatchUp } from '../../src/cluster/catch-up.js';
import { Wakeup } from '../../src/cluster/wakeup.js';
import type { Logger } from '../../src/observability/logger.js';

it('does not report that it has caught up if it is stopped before', async () => {
  const clock = new SimulatedClock();
  const info = vi.fn<() => void>();
  const confirmLogs = vi.fn<(signal: AbortSignal) => Promise<never>>((signal) =>
    untilAborted(new Promise<never>(() => {}), signal),
  );
  const catchUp = new CatchUp({
    ...{ clock, wakeup: new Wakeup({ clock }), confirmLogs },
    log: { confirm: async () => {} },
    logger: { info, warn: vi.fn<() => void>() } as unknown as Logger,
  });
  catchUp.start();
  await vi.waitFor(() => expect(confirmLogs).toHaveBeenCalled());
  catchUp.stop();
  await nextTurn();
  expect(catchUp.isDone).toBe(false);
  expect(info).not.toHaveBeenCalled();
});
