import type { MemberId, TraceSink } from '@commitlog/raft';
import { type Clock, repeat, type Timer } from '@commitlog/runtime';

/** Receives the text of a stream. */
export interface StreamReader {
  /** Whether earlier text is still waiting to be sent. */
  readonly isBehind: boolean;
  write(text: string): void;
  /** Ends the stream. */
  end(): void;
}

/** The node whose trace is streamed. */
export interface TraceSource {
  readonly clusterId: string;
  readonly nodeId: string;
  /** The member of `default`. */
  readonly member: TracedMember;
}

/** The member of one log. */
export interface TracedMember {
  readonly self: MemberId;
  watch(sink: TraceSink): () => void;
}

/** Maximum number of open streams. */
export const viewersMax = 8;
/**
 * Maximum text waiting for one viewer, in UTF-16 code units. Further events are dropped, and
 * counted.
 */
const waitingMax = 1024 * 1024;
/** Interval at which events are sent, several together. */
const sendEveryMs = 25;
/** Maximum silence on a stream, so that both ends notice a broken connection. */
const quietMsMax = 5000;

/**
 * Streams the present trace of a node as server-sent events (HTML standard §9.2): `hello`, the
 * state of the node, then a message for each event of docs/internals/trace.md. Without viewers, no
 * events are created.
 */
export class TraceStreams {
  readonly #clock: Clock;
  readonly #startedEpochMs: number;
  readonly #viewers: Set<Viewer> = new Set();
  /** How to stop watching a member, for each member that has viewers. */
  readonly #watched: Map<TracedMember, () => void> = new Map();
  #source: TraceSource | undefined;
  #timer: Timer | undefined;

  constructor({ clock }: { readonly clock: Clock }) {
    this.#clock = clock;
    this.#startedEpochMs = clock.wallMs();
  }

  get viewers(): number {
    return this.#viewers.size;
  }

  /** Starts to accept streams. */
  start(source: TraceSource): void {
    this.#source = source;
  }

  /** Ends all streams after sending the remaining events. */
  close(): void {
    this.#source = undefined;
    for (const viewer of [...this.#viewers]) {
      viewer.flush(this.#clock.monotonicMs());
      this.#leave(viewer);
      viewer.reader.end();
    }
  }

  /** Returns why no further stream can be opened, or `undefined`. */
  get refusal(): string | undefined {
    if (this.#source === undefined) return 'this node is starting or stopping, and has no trace now';
    if (this.#viewers.size < viewersMax) return undefined;
    return `this node has ${viewersMax} open trace streams, the maximum: close one`;
  }

  /**
   * Opens a stream, unless there is a {@link refusal}.
   *
   * @param chosen the member to watch; by default that of `default`
   * @returns a function to call when the reader has disconnected
   */
  open(reader: StreamReader, chosen?: TracedMember): () => void {
    if (this.#source === undefined || this.refusal !== undefined) {
      reader.end();
      return () => {};
    }
    const member = chosen ?? this.#source.member;
    const viewer = new Viewer(reader, member, this.#clock.monotonicMs());
    viewer.add(`retry: 1000\n${eventOf(this.#hello({ ...this.#source, member }), 'hello')}`);
    // Only the new viewer gets the present state of the node.
    member.watch((event) => viewer.add(eventOf(event)))();
    viewer.flush(this.#clock.monotonicMs());
    this.#viewers.add(viewer);
    if (!this.#watched.has(member)) {
      const tell = (text: string): void => {
        for (const each of this.#viewers) if (each.member === member) each.add(text);
      };
      this.#watched.set(member, watchOn(member, tell));
    }
    this.#timer ??= repeat({ everyMs: sendEveryMs }, this.#clock, () => this.#send());
    return () => this.#leave(viewer);
  }

  #hello({ clusterId, nodeId, member }: TraceSource): object {
    const [atMs, epochMs] = [this.#clock.monotonicMs(), this.#clock.wallMs()];
    return { v: 1, node: member.self, name: nodeId, clusterId, atMs, epochMs, startedEpochMs: this.#startedEpochMs };
  }

  #leave(viewer: Viewer): void {
    this.#viewers.delete(viewer);
    const { member } = viewer;
    if ([...this.#viewers].every((other) => other.member !== member)) {
      this.#watched.get(member)?.();
      this.#watched.delete(member);
    }
    if (this.#viewers.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #send(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const viewer of this.#viewers) viewer.flush(nowMs);
  }
}

/** A viewer, with the events that were not sent yet, and the number of dropped ones. */
class Viewer {
  readonly reader: StreamReader;
  readonly member: TracedMember;
  #waiting: string[] = [];
  #length = 0;
  #lost = 0;
  #sentAtMs: number;

  constructor(reader: StreamReader, member: TracedMember, nowMs: number) {
    this.reader = reader;
    this.member = member;
    this.#sentAtMs = nowMs;
  }

  add(text: string): void {
    // After a dropped event, drop all others until the gap is reported: so there is only one gap.
    if (this.#lost > 0 || this.#length + text.length > waitingMax) {
      this.#lost += 1;
      return;
    }
    this.#waiting.push(text);
    this.#length += text.length;
  }

  flush(nowMs: number): void {
    if (this.reader.isBehind) return;
    if (this.#lost > 0) this.#waiting.push(eventOf({ lost: this.#lost }, 'gap'));
    if (this.#waiting.length === 0 && nowMs - this.#sentAtMs >= quietMsMax) this.#waiting.push(': still here\n\n');
    if (this.#waiting.length === 0) return;
    this.reader.write(this.#waiting.join(''));
    this.#waiting = [];
    this.#length = 0;
    this.#lost = 0;
    this.#sentAtMs = nowMs;
  }
}

/** Reports each event once as text. Skips the present state, which each viewer gets separately. */
function watchOn(member: TracedMember, tell: (text: string) => void): () => void {
  let hasBegun = false;
  const unwatch = member.watch((event) => {
    if (hasBegun) tell(eventOf(event));
  });
  hasBegun = true;
  return unwatch;
}

function eventOf(data: object, name?: string): string {
  return `${name === undefined ? '' : `event: ${name}\n`}data: ${JSON.stringify(data)}\n\n`;
}
