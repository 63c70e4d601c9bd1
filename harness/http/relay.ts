import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

/** Passes TCP connections on to several servers in turn, as a load balancer does. */
export class Relay {
  readonly #servers: readonly URL[];
  readonly #listener: Server;
  readonly #clients = new Set<Socket>();
  #turn = 0;

  private constructor(servers: readonly URL[]) {
    this.#servers = servers;
    this.#listener = createServer({ noDelay: true }, (client) => {
      this.#clients.add(client);
      client.once('close', () => this.#clients.delete(client));
      // Without a server, the client may disconnect first.
      client.on('error', () => {});
      this.#turn += 1;
      this.#connect(client, this.#turn, this.#servers.length);
    });
  }

  static async open(servers: readonly URL[]): Promise<Relay> {
    const relay = new Relay(servers);
    relay.#listener.listen(0, '127.0.0.1');
    await once(relay.#listener, 'listening');
    return relay;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#listener.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    const closed = once(this.#listener, 'close');
    this.#listener.close();
    for (const client of this.#clients) client.destroy();
    await closed;
  }

  /** Tries the next server if one refuses the connection. */
  #connect(client: Socket, turn: number, triesLeft: number): void {
    if (triesLeft === 0 || client.destroyed) {
      client.destroy();
      return;
    }
    const { hostname, port } = this.#servers[turn % this.#servers.length]!;
    const server = connect({ host: hostname, port: Number(port), noDelay: true });
    const refused = (): void => this.#connect(client, turn + 1, triesLeft - 1);
    server.once('error', refused);
    server.once('connect', () => {
      server.off('error', refused);
      // A broken connection on one side closes the other side, too.
      pipeline(client, server, () => {});
      pipeline(server, client, () => {});
    });
  }
}
