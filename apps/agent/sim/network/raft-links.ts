import type { Envelope } from '@commitlog/raft';
import type { Clock } from '@commitlog/runtime';
import type { ProcessComponents } from '@commitlog/simulation/cluster';

type Transport = ProcessComponents['transport'];

/** Limits what Raft can send between nodes. By default there is no limit. */
export class RaftLinks {
  /** The rate of entries from one node to another. They wait in one queue, as on a connection. */
  bytesPerSecond: number | undefined;
  /** These groups replicate no entries, so they cannot commit. Their leaders stay. */
  readonly stalled: Set<string> = new Set();
  /** These groups lose all messages, and therefore their leaders. */
  readonly silenced: Set<string> = new Set();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Applies the limits to the packets that one process sends. */
  limit(transport: Transport): Transport {
    const busyUntilMs = new Map<string, number>();
    const send = (to: string, lane: string, all: readonly Envelope[]): void => {
      const isBulk = lane === 'bulk';
      const packet = all.filter(({ group }) => !this.silenced.has(group) && !(isBulk && this.stalled.has(group)));
      if (packet.length === 0) return;
      if (!isBulk || this.bytesPerSecond === undefined) {
        transport.send(to, lane, packet);
        return;
      }
      const nowMs = this.#clock.monotonicMs();
      const sentMs = Math.max(nowMs, busyUntilMs.get(to) ?? 0) + (1000 * bytesOf(packet)) / this.bytesPerSecond;
      busyUntilMs.set(to, sentMs);
      this.#clock.after(Math.floor(sentMs - nowMs), () => transport.send(to, lane, packet));
    };
    return { ...transport, send };
  }
}

function bytesOf(packet: readonly Envelope[]): number {
  const entries = packet.flatMap(({ message }) => (message.kind === 'append' ? message.entries : []));
  return entries.reduce((sum, { data }) => sum + data.byteLength, 0);
}
