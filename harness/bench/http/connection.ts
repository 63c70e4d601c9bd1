import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

export interface HttpResponse {
  readonly status: number;
  /** Names are in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  readonly body: Buffer;
}

export interface HttpRequest {
  readonly method: 'PUT' | 'POST' | 'GET';
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

/**
 * A keep-alive connection with one request at a time. It costs a tenth of `fetch`, so that the
 * measurement shows the server and not the client.
 */
export class HttpConnection {
  readonly #url: URL;
  #socket: Socket | undefined;
  #received: Buffer[] = [];
  #receivedBytes = 0;
  #wake: () => void = () => {};
  #failure: Error | undefined;

  private constructor(url: URL) {
    this.#url = url;
  }

  static async open(url: URL): Promise<HttpConnection> {
    const connection = new HttpConnection(url);
    await connection.#connect();
    return connection;
  }

  async #connect(): Promise<void> {
    const { hostname, port } = this.#url;
    const socket = connect({ host: hostname, port: Number(port), noDelay: true });
    await once(socket, 'connect');
    // A late event of the former socket must not count for this one.
    this.#socket
      ?.removeAllListeners()
      .on('error', () => {})
      .destroy();
    this.#socket = socket;
    this.#failure = undefined;
    this.#keep(Buffer.alloc(0));
    socket.on('data', (chunk: Buffer) => {
      this.#received.push(chunk);
      this.#receivedBytes += chunk.length;
      this.#wake();
    });
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('the server has closed the connection')));
  }

  /** @throws Error for a status of 400 or more */
  async send(request: HttpRequest): Promise<HttpResponse> {
    if (this.#failure !== undefined) await this.#connect();
    try {
      return await this.#exchange(request);
    } catch (error) {
      if (this.#failure === undefined) throw error;
      // Servers close connections that were idle for some seconds, perhaps at this moment.
      await this.#connect();
      return await this.#exchange(request);
    }
  }

  async #exchange(request: HttpRequest): Promise<HttpResponse> {
    this.#write(request);
    const { status, headers } = await this.#head();
    const body = await this.#body(headers, status);
    if (status >= 400) throw new Error(`${request.method} ${request.path}: status ${status}, ${body}`);
    return { status, headers, body };
  }

  close(): void {
    this.#socket?.destroy();
  }

  #write({ method, path, headers = {}, body }: HttpRequest): void {
    const lines = [`${method} ${path} HTTP/1.1`, `host: ${this.#url.host}`];
    for (const [name, value] of Object.entries(headers)) lines.push(`${name}: ${value}`);
    if (method !== 'GET') lines.push(`content-length: ${body?.length ?? 0}`);
    const head = Buffer.from(`${lines.join('\r\n')}\r\n\r\n`);
    this.#socket!.write(body === undefined ? head : Buffer.concat([head, body]));
  }

  async #head(): Promise<Pick<HttpResponse, 'status' | 'headers'>> {
    const text = (await this.#take(() => lengthTo(this.#joined(), '\r\n\r\n'))).toString('latin1');
    const [first, ...lines] = text.trimEnd().split('\r\n');
    const headers = lines.map((line) => {
      const colon = line.indexOf(':');
      return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()] as const;
    });
    return { status: Number(first!.split(' ')[1]), headers: new Map(headers) };
  }

  async #body(headers: ReadonlyMap<string, string>, status: number): Promise<Buffer> {
    if (status === 204 || status === 304) return Buffer.alloc(0);
    if (headers.get('transfer-encoding') !== 'chunked') {
      const length = Number(headers.get('content-length') ?? 0);
      return await this.#take(() => length);
    }
    const chunks: Buffer[] = [];
    for (;;) {
      const size = Number.parseInt((await this.#take(() => lengthTo(this.#joined(), '\r\n'))).toString('latin1'), 16);
      const chunk = await this.#take(() => size + 2);
      if (size === 0) return Buffer.concat(chunks);
      chunks.push(chunk.subarray(0, size));
    }
  }

  /** Takes bytes from what was received, once there are enough. */
  async #take(lengthOf: () => number | undefined): Promise<Buffer> {
    for (;;) {
      const length = lengthOf();
      if (length !== undefined && length <= this.#receivedBytes) {
        const joined = this.#joined();
        this.#keep(joined.subarray(length));
        return joined.subarray(0, length);
      }
      if (this.#failure !== undefined) throw this.#failure;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #joined(): Buffer {
    if (this.#received.length !== 1) this.#received = [Buffer.concat(this.#received)];
    return this.#received[0]!;
  }

  #keep(rest: Buffer): void {
    this.#received = [rest];
    this.#receivedBytes = rest.length;
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#wake();
  }
}

/** Length up to the end of a separator; `undefined` if it has not arrived. */
function lengthTo(bytes: Buffer, separator: string): number | undefined {
  const at = bytes.indexOf(separator);
  return at === -1 ? undefined : at + separator.length;
}
