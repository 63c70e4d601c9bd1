import { featuresOf, peerProtocol } from '@commitlog/api/peer';
import { LogChanges } from '@commitlog/catalog';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { type Clock, type Timer, Wakeup } from '@commitlog/runtime';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { Broker, type BrokerComponents, type Caller, type Slice } from '../src/index.js';

/** A client that may do everything. */
export const caller: Caller = {
  principal: { kind: 'client', subject: 'ann' },
  mayUse: () => true,
  timesForwarded: 0,
  signal: new AbortController().signal,
  deadlineMs: Number.POSITIVE_INFINITY,
};

/** A simulated clock whose turns end by themselves, before the test's next `setImmediate`. */
export class TurningClock extends SimulatedClock {
  override after(delayMs: number, callback: () => void): Timer {
    const timer = super.after(delayMs, callback);
    if (delayMs === 0) process.nextTick(() => this.advance(0));
    return timer;
  }
}

/** The silent nodes are down, and all others are up. */
export function livenessWith(isSilent: (node: string) => boolean): BrokerComponents['liveness'] {
  return { isSilent, isDown: isSilent };
}

/** The broker of the node n1. The given parts need only the members that the test uses. */
export function brokerWith(parts: Partial<Record<keyof BrokerComponents, unknown>>): Broker {
  const clock = (parts.clock as Clock | undefined) ?? new TurningClock();
  return new Broker({
    ...{ self: 'n1', clock, wakeup: new Wakeup({ clock }), random: new SeededRandom(`${parts.self}`) },
    liveness: livenessWith(() => false),
    isStopping: () => false,
    reportUse: async () => {},
    features: featuresOf(() => peerProtocol.max),
    logs: { catalog: new MemoryCatalog([]), changes: new LogChanges({ clock }) },
    ...parts,
  } as BrokerComponents);
}

export async function readAll(slices: AsyncIterable<Slice>, onSlice?: (slice: Slice) => void): Promise<void> {
  for await (const slice of slices) onSlice?.(slice);
}
