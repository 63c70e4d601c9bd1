import type { Envelope, RaftTransport } from '@commitlog/raft';
import { memberId } from '@commitlog/raft';
import { transportConformance } from '@commitlog/raft/conformance';
import { freePorts } from '@commitlog/runtime/node';
import { test, vi } from 'vitest';
import { TcpTransport } from '../examples/service/transport.js';

/** A packet that shows that all earlier ones of its lane have arrived. Markers are numbered. */
const marker = 'marker';
let markers = 0;

/** A node that does not pass on the markers. */
class Node implements RaftTransport {
  readonly #transport: TcpTransport;
  #receive: ((packet: readonly Envelope[]) => void) | null = null;
  /** The number of the last marker that has arrived. */
  #marker = 0;

  constructor(
    readonly name: string,
    ports: ReadonlyMap<string, number>,
  ) {
    this.#transport = new TcpTransport(name, ports);
    this.#transport.listen((packet) => {
      if (packet[0]!.group === marker) this.#marker = packet[0]!.message.id;
      else this.#receive?.(packet);
    });
  }

  send(node: string, lane: string, packet: readonly Envelope[]): void {
    this.#transport.send(node, lane, packet);
  }

  listen(receive: ((packet: readonly Envelope[]) => void) | null): void {
    this.#receive = receive;
  }

  async flush(to: Node): Promise<void> {
    const header = { from: memberId(this.name, '1'), to: memberId(to.name, '1'), term: 1 };
    for (const lane of ['control', 'bulk']) {
      const before = markers;
      await vi.waitFor(
        () => {
          markers += 1;
          const message = { kind: 'heartbeat', id: markers, ...header, round: 1, commit: 0 } as const;
          this.send(to.name, lane, [{ group: marker, message }]);
          if (to.#marker <= before) throw new Error(`no marker has reached ${to.name}`);
        },
        { timeout: 120_000 },
      );
    }
  }

  close(): void {
    this.#transport.close();
  }
}

let nodes: readonly [Node, Node];
const settle = async (): Promise<void> => {
  const [a, b] = nodes;
  await a.flush(b);
  await b.flush(a);
};

const close = async (): Promise<void> => {
  for (const node of nodes) node.close();
};

test.each(
  transportConformance({
    pair: async () => {
      const [first, second] = await freePorts(2);
      const ports = new Map([
        ['a', first!],
        ['b', second!],
      ]);
      nodes = [new Node('a', ports), new Node('b', ports)];
      await settle();
      const [a, b] = nodes;
      return { a, b, close };
    },
    settle,
  }),
)('$name', ({ run }) => run(), 60_000);
