/** The workers of `failing-keys.ts`. Arguments: the SDK's URL, its settings, a healthy group. */
import { createHistogram } from 'node:perf_hooks';
import { serve } from '../workers/workload.mjs';

const [sdk, settings, healthyGroup] = process.argv.slice(2);
const { connect, retryLater, text } = await import(sdk);
const client = await connect({ ...JSON.parse(settings), codec: text() });
const microseconds = createHistogram();
/** The mean wait with the default `retry`, from the tenth attempt on. */
const usualWaitMs = 45_000;
let failing;

await serve({
  startHealthy() {
    void client.consumer({ group: healthyGroup, logs: 'healthy' }).run(({ value }) => {
      microseconds.record(
        Math.ceil(1000 * Math.max(performance.timeOrigin + performance.now() - Number(value), 0.001)),
      );
    });
  },
  latencies() {
    const msAt = (percent) => Math.round(microseconds.percentile(percent) / 100) / 10;
    const summary = { p50Ms: msAt(50), p99Ms: msAt(99) };
    microseconds.reset();
    return summary;
  },
  waiting: () => startFailing('waiting', ['1h'], () => new Error('down')),
  retrying() {
    // Spreads the attempts evenly, as they are after some minutes of an outage.
    const begun = new Set();
    return startFailing('retrying', { first: '30s', max: '1min' }, (key) => {
      if (begun.has(key)) return new Error('down');
      begun.add(key);
      return retryLater({ afterMs: 1 + Math.random() * usualWaitMs });
    });
  },
});

async function startFailing(group, retry, errorOf) {
  await failing?.close();
  const concurrency = { by: 'key' };
  failing = client.consumer({ group, logs: 'failing/*', concurrency, retry, on: { retry() {} } });
  void failing.run(({ key, value }, { log }) => {
    if (value === 'fails') throw errorOf(`${log} ${key}`);
  });
}
