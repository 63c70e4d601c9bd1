import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { timelinePage } from '@commitlog/timeline';
import type { NodeProcess } from '../cluster/process-cluster.js';

/** The live page keeps the same number of events. */
const eventsMax = 100_000;
const reconnectAfterMs = 100;

/** The fields used here of a stream's `hello` event (`docs/internals/trace.md`). */
interface Hello {
  readonly atMs: number;
  readonly epochMs: number;
}

interface Recorded {
  /** Unix time at which the node's clock was 0. */
  readonly originMs: number;
  readonly json: string;
}

/**
 * Records the traces of all nodes, and writes the latest events as one timeline page, which helps
 * to find out why a run failed.
 */
export class TraceRecorder {
  readonly #abort = new AbortController();
  #events: Recorded[] = [];

  constructor(nodes: readonly NodeProcess[]) {
    for (const node of nodes) void this.#follow(node);
  }

  stop(): void {
    this.#abort.abort();
  }

  /**
   * @param file path of the page. Its directory is created if needed
   * @returns a line of text that says where the page is
   */
  async leave(title: string, file: string): Promise<string> {
    const events = this.#events
      .map(({ originMs, json }) => {
        const event = JSON.parse(json) as { readonly atMs: number };
        return { ...event, atMs: event.atMs + originMs };
      })
      .toSorted((one, other) => one.atMs - other.atMs);
    const beganMs = events[0]?.atMs ?? 0;
    const lines = events.map((event) => JSON.stringify({ ...event, atMs: event.atMs - beganMs }));
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, timelinePage({ title, events: lines }));
    return `its timeline: ${file}`;
  }

  /** Connects again after a node was restarted. */
  async #follow(node: NodeProcess): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      const response = await fetch(`http://${node.host}:${node.adminPort}/trace`, { signal }).catch(() => undefined);
      if (response?.ok && response.body !== null) await this.#record(response.body);
      await sleep(reconnectAfterMs, undefined, { signal }).catch(() => {});
    }
  }

  async #record(body: ReadableStream<Uint8Array<ArrayBuffer>>): Promise<void> {
    let hello: Hello | undefined;
    let last: string | undefined;
    try {
      for await (const { name, data } of serverSentEvents(body)) {
        if (name === 'hello') hello = JSON.parse(data) as Hello;
        if (name !== 'message' || hello === undefined) continue;
        this.#add(hello, data);
        last = data;
      }
    } catch {
      // The connection was lost because the process was killed.
    }
    if (hello === undefined || last === undefined) return;
    // The next stream begins with the node's state at that time.
    const atMs = Date.now() - hello.epochMs + hello.atMs;
    const { v, node, term, index, commit } = JSON.parse(last) as Record<string, unknown>;
    const ended = { v, atMs, node, term, index, commit, event: 'crash', cause: 'its trace has ended' };
    this.#add(hello, JSON.stringify(ended));
  }

  #add({ epochMs, atMs }: Hello, json: string): void {
    this.#events.push({ originMs: epochMs - atMs, json });
    if (this.#events.length > 2 * eventsMax) this.#events = this.#events.slice(-eventsMax);
  }
}

interface ServerSentEvent {
  readonly name: string;
  readonly data: string;
}

/**
 * Parses a stream of server-sent events (HTML standard, section 9.2) with one line of data each.
 */
async function* serverSentEvents(body: ReadableStream<Uint8Array<ArrayBuffer>>): AsyncGenerator<ServerSentEvent> {
  let rest = '';
  for await (const text of body.pipeThrough(new TextDecoderStream())) {
    const blocks = (rest + text).split('\n\n');
    rest = blocks.pop()!;
    for (const block of blocks) {
      const data = /^data: (.*)$/m.exec(block)?.[1];
      if (data !== undefined) yield { name: /^event: (.*)$/m.exec(block)?.[1] ?? 'message', data };
    }
  }
}
