import { trace } from '@opentelemetry/api';
import { expect, onTestFinished, test, vi } from 'vitest';
import { giveUp, retryLater } from '../../src/index.js';
import { ConsumerObservation } from '../../src/node/consumer-observation.js';
import { tracer } from '../../src/node/trace-context.js';

test.each([
  ['retryLater', 0, retryLater({ afterMs: 1 })],
  ['giveUp', 1, giveUp('gone')],
])('%s ends its span with %i errors', async (_, errors, thrown) => {
  onTestFinished(() => void vi.restoreAllMocks());
  const span = trace.wrapSpanContext({ traceId: '1'.repeat(32), spanId: '1'.repeat(16), traceFlags: 1 });
  const [setStatus, end] = [vi.spyOn(span, 'setStatus'), vi.spyOn(span, 'end')];
  vi.spyOn(tracer, 'startSpan').mockReturnValue(span);
  const handler = new ConsumerObservation('billing', false).handler(() => Promise.reject(thrown));
  await expect(handler({ records: [] } as never, { log: 'jobs' } as never)).rejects.toBe(thrown);
  expect([setStatus.mock.calls.length, end.mock.calls.length]).toEqual([errors, 1]);
});
