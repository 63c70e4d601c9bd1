import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { TraceRecorder } from '../../faults/trace-recorder.js';

/** Next to the results of the tests. */
const results = fileURLToPath(new URL('../../.results/timelines/', import.meta.url));

/** Saves a timeline of the nodes until a test failed, to explain the failure. */
export async function leaveTimeline(recorder: TraceRecorder, test: string): Promise<void> {
  const file = join(results, `${test.slice(0, 80).replaceAll(/[^\w.-]+/g, '-')}.html`);
  console.error(await recorder.leave(test, file));
}
