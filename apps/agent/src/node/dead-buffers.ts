import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';

/*
 * With the options of engine.ts, V8 collects its whole heap rarely and in small steps. Records of
 * several megabytes leave dead buffers faster than that, which added 100 MB to a leader's peak. So
 * such a burst gets a full collection at once.
 */

/** Buffers may grow by this much, which batches of the usual size do not reach. */
const growthBytesMax = 96 * 1024 * 1024;
/** A larger heap would stop the node for too long, and its node has been given more memory. */
const heapBytesMax = 128 * 1024 * 1024;

export interface HeapUse {
  readonly heapBytes: number;
  readonly bufferBytes: number;
}

/** @returns a function to call after each collection. It calls `collect` if buffers pile up */
export function deadBufferCheck(useOf: () => HeapUse, collect: () => void): () => void {
  let lowestBytes = useOf().bufferBytes;
  return () => {
    const { heapBytes, bufferBytes } = useOf();
    lowestBytes = Math.min(lowestBytes, bufferBytes);
    if (bufferBytes - lowestBytes <= growthBytesMax || heapBytes > heapBytesMax) return;
    collect();
    lowestBytes = useOf().bufferBytes;
  };
}

/** Watches this process until it ends. An idle one collects no garbage, so it costs nothing. */
export function collectDeadBuffers(): void {
  const { gc } = globalThis;
  // Without our options, V8 has its own limit for buffers.
  if (gc === undefined) return;
  new PerformanceObserver(deadBufferCheck(currentUse, () => gc())).observe({ type: 'gc' });
}

function currentUse(): HeapUse {
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  return { heapBytes, bufferBytes };
}
