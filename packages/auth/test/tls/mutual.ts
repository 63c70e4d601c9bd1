import { renameSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '@commitlog/runtime';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { Client, credentials, Server, type ServerUnaryCall, type ServerWritableStream } from '@grpc/grpc-js';
import {
  type AuditRecord,
  AuditTrail,
  type Authority,
  createAuthority,
  type Issued,
  openAuthority,
  openServerTls,
  type ServerTls,
  type ServerTlsSettings,
  saveIssued,
} from '../../src/index.js';

const dayMs = 86_400_000;
const components = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };

/** A directory with a CA, the credentials of a server, and other files of a test. */
export class Mutual {
  readonly records: AuditRecord[] = [];
  readonly #running: (() => Promise<void> | void)[] = [];
  readonly dir: string;
  readonly authority: Authority;

  private constructor(dir: string, authority: Authority) {
    this.dir = dir;
    this.authority = authority;
  }

  static async make(): Promise<Mutual> {
    const dir = await mkdtemp(join(tmpdir(), 'commitlog-tls-'));
    const mutual = new Mutual(dir, await createAuthority({ dir: join(dir, 'ca'), name: 'test CA' }, components));
    await mutual.issueServer();
    return mutual;
  }

  get paths(): ServerTlsSettings & { readonly revocations: string } {
    const at = (name: string): string => join(this.dir, name);
    return { certificate: at('n1.crt'), key: at('n1.key'), authorities: at('ca/ca.crt'), revocations: at('ca/ca.crl') };
  }

  async issueServer(authority: Authority = this.authority): Promise<Issued> {
    return await this.install(await this.issueNode(authority));
  }

  issueNode(authority: Authority = this.authority): Promise<Issued> {
    return authority.issue({ kind: 'node', cluster: 'prod', nodeId: 'n1', hosts: ['localhost', '127.0.0.1'] });
  }

  /** Replaces the certificate and the key of the server. */
  async install(issued: Issued): Promise<Issued> {
    const staged = { certificate: `${this.paths.certificate}.staged`, key: `${this.paths.key}.staged` };
    await saveIssued(issued, staged, components);
    // In one turn: during a slow fsync, the tests' quick polls would refuse half of the new pair.
    renameSync(staged.key, this.paths.key);
    renameSync(staged.certificate, this.paths.certificate);
    return issued;
  }

  issue(subject: string): Promise<Issued> {
    return this.authority.issue({ kind: 'client', subject });
  }

  /** Creates a client certificate that expires after this time, or expired before. */
  async issueShortly(subject: string, expiresInMs: number): Promise<Issued> {
    const clock = { ...nodeClock, wallMs: () => Date.now() + expiresInMs - dayMs };
    const authority = await openAuthority({ dir: join(this.dir, 'ca') }, { ...components, clock });
    return authority.issue({ kind: 'client', subject }, { days: 1 });
  }

  otherAuthority(name = 'other'): Promise<Authority> {
    return createAuthority({ dir: join(this.dir, name), name }, components);
  }

  async tls(settings: Partial<ServerTlsSettings> = {}, clock: Clock = nodeClock): Promise<ServerTls> {
    const audit = new AuditTrail({}, { clock: nodeClock, write: (record) => this.records.push(record) });
    const tls = await openServerTls(
      { ...this.paths, pollMs: 20, sweepMs: 50, ...settings },
      { ...components, clock, audit },
    );
    this.#running.push(() => tls.stop());
    tls.start();
    return tls;
  }

  /**
   * Starts a gRPC server that returns each message, and whose streams do not end.
   *
   * @returns its port
   */
  async serve(tls: ServerTls): Promise<number> {
    const server = new Server();
    server.addService(echo, {
      once: (call: ServerUnaryCall<Buffer, Buffer>, answer: (error: null, value: Buffer) => void) =>
        answer(null, call.request),
      forever: (call: ServerWritableStream<Buffer, Buffer>) => {
        call.write(call.request);
        const timer = setInterval(() => call.write(call.request), 10);
        call.on('close', () => clearInterval(timer));
      },
    });
    const port = await new Promise<number>((resolve, reject) => {
      server.bindAsync('127.0.0.1:0', tls.credentials, (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      );
    });
    this.#running.push(() => server.forceShutdown());
    return port;
  }

  client(
    port: number,
    { certificatePem, keyPem }: Pick<Issued, 'certificatePem' | 'keyPem'>,
    authorityPem: string = this.authority.certificatePem,
  ): Caller {
    const [root, key, chain] = [authorityPem, keyPem, certificatePem].map((pem) => Buffer.from(pem)) as [
      Buffer,
      Buffer,
      Buffer,
    ];
    const client = new Client(`localhost:${port}`, credentials.createSsl(root, key, chain), {
      // Clients in one test must not share a connection.
      'grpc.use_local_subchannel_pool': 1,
    });
    this.#running.push(() => client.close());
    return new Caller(client);
  }

  async remove(): Promise<void> {
    try {
      for (const stop of this.#running.reverse()) await stop();
    } finally {
      await rm(this.dir, { recursive: true });
    }
  }
}

const asIs = (value: Buffer): Buffer => value;
const echo = Object.fromEntries(
  ['once', 'forever'].map((name) => [
    name,
    {
      path: `/echo/${name}`,
      requestStream: false,
      responseStream: name === 'forever',
      requestSerialize: asIs,
      requestDeserialize: asIs,
      responseSerialize: asIs,
      responseDeserialize: asIs,
    },
  ]),
);

/** A client of this server. */
export class Caller {
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  /** @returns the response, or the name of the error code */
  once(text = 'hello'): Promise<string> {
    const deadline = Date.now() + 10_000;
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest('/echo/once', asIs, asIs, Buffer.from(text), { deadline }, (error, value) =>
        resolve(error === null ? `${value}` : error.message),
      );
    });
  }

  forever(): OpenStream {
    const call = this.#client.makeServerStreamRequest('/echo/forever', asIs, asIs, Buffer.from('x'));
    const stream: OpenStream = { received: 0, ended: undefined };
    call.on('data', () => {
      stream.received += 1;
    });
    call.on('error', (error) => {
      stream.ended = error.message;
    });
    call.on('end', () => {
      stream.ended ??= 'end';
    });
    return stream;
  }
}

export interface OpenStream {
  received: number;
  ended: string | undefined;
}
