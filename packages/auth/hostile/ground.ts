import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, mkdtemp, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { ApiChannel, ClientTls, logV1, type ServiceClient } from '@commitlog/api';
import { connectFrames, type Frames, membershipV1 } from '@commitlog/api/peer';
import { nodeClock, nodeFiles, nodeRandom } from '@commitlog/runtime/node';
import { temporaryDirectory } from '../../../scripts/kit/temporary.mjs';
import { type Authority, createAuthority, defaultModelPath, openAuthority, saveIssued } from '../src/index.js';
import { type Forgery, forgeBy, type Signer } from '../test/forge.js';
import type { Memory, Report, ServerFiles } from './server/report.js';

const components = { files: nodeFiles, clock: nodeClock, random: nodeRandom, crypto };
const dayMs = 86_400_000;
/** Heap limit of the server. An attack that exceeds it ends the process, and the case fails. */
const heapMbMax = 128;

/** Allows everything to Alice on two logs. Cases add other subjects. */
export const goodPolicy = 'p, alice, default, *, allow\np, alice, orders-*, *, allow\n';

/** A certificate and its private key. */
export interface Bearer {
  readonly certificatePem: string;
  readonly keyPem: string;
}

/** Clients for all services of the server. */
export interface Clients {
  readonly log: ServiceClient<typeof logV1.LogDefinition>;
  readonly membership: ServiceClient<typeof membershipV1.MembershipServiceDefinition>;
  /** Opens a connection for Raft. */
  connectRaft(): Promise<Frames>;
  close(): void;
}

/** A server under attack with its CA, and Alice, a client that no attack may affect. */
export class Ground {
  readonly dir: string;
  readonly authority: Authority;
  readonly alice: Bearer;
  readonly port: number;
  readonly #server: ChildProcess;
  readonly #signer: Signer;
  #alicesConnection: Clients | undefined;

  private constructor(
    dir: string,
    authority: Authority,
    alice: Bearer,
    signer: Signer,
    server: ChildProcess,
    port: number,
  ) {
    this.dir = dir;
    this.authority = authority;
    this.alice = alice;
    this.port = port;
    this.#signer = signer;
    this.#server = server;
  }

  static async make(): Promise<Ground> {
    const { path: dir } = temporaryDirectory('commitlog-hostile-');
    const authority = await createAuthority({ dir: join(dir, 'ca'), name: 'hostile test CA' }, components);
    const files = filesIn(dir);
    const node = { kind: 'node', cluster: 'prod', nodeId: 'n1', hosts: ['localhost', '127.0.0.1'] } as const;
    await saveIssued(await authority.issue(node), files, components);
    await copyFile(defaultModelPath, files.model);
    await writeFile(files.policy, goodPolicy);
    const alice = await authority.issue({ kind: 'client', subject: 'alice' });
    const keyPem = await readFile(join(dir, 'ca/ca.key'), 'utf8');
    const server = startServer(files);
    const { port } = await answerOf<{ port: number }>(server);
    const signer = { certificatePem: authority.certificatePem, keyPem };
    return new Ground(dir, authority, alice, signer, server, port);
  }

  get files(): ServerFiles {
    return filesIn(this.dir);
  }

  /** Returns the present state of the server. Fails if the process has ended. */
  async report(): Promise<Report> {
    const report = answerOf<Report>(this.#server);
    this.#server.send('report');
    return report;
  }

  /** Collects the server's garbage, and starts a new measurement of its peak. */
  async memory(): Promise<Memory> {
    const memory = answerOf<Memory>(this.#server);
    this.#server.send('memory');
    return memory;
  }

  /** Sends SIGHUP. */
  hangUp(): void {
    this.#server.kill('SIGHUP');
  }

  issue(subject: string): Promise<Bearer & { readonly serialNumber: string }> {
    return this.authority.issue({ kind: 'client', subject });
  }

  issueNode(nodeId: string): Promise<Bearer> {
    return this.authority.issue({ kind: 'node', cluster: 'prod', nodeId, hosts: ['localhost'] });
  }

  /** Issues a certificate with any contents. */
  forge(forgery: Forgery): Promise<Bearer> {
    return forgeBy(this.#signer, forgery);
  }

  /** Issues a client certificate by a CA with the same name but another key. */
  async issueByImpostor(subject: string): Promise<Bearer> {
    const impostor = await createAuthority(
      { dir: await mkdtemp(join(this.dir, 'impostor-')), name: 'hostile test CA' },
      components,
    );
    return impostor.issue({ kind: 'client', subject });
  }

  /** Issues a certificate that became valid some days ago, for one day. */
  async issueDaysAgo(subject: string, days: number): Promise<Bearer> {
    const clock = { ...nodeClock, wallMs: () => Date.now() - days * dayMs };
    const authority = await openAuthority({ dir: join(this.dir, 'ca') }, { ...components, clock });
    return authority.issue({ kind: 'client', subject }, { days: 1 });
  }

  /** Replaces a file atomically. */
  async replace(path: string, text: string | Uint8Array): Promise<void> {
    await writeFile(`${path}.next`, text, { mode: 0o600 });
    await rename(`${path}.next`, path);
  }

  /** Installs a policy, and waits until the server uses it. */
  async setPolicy(text: string): Promise<void> {
    const { changes } = (await this.report()).acl;
    await this.replace(this.files.policy, text);
    await this.eventually('the new policy is in use', ({ acl }) => acl.changes > changes);
  }

  /** Waits until the state of the server meets a condition. */
  async eventually(what: string, isSo: (report: Report) => boolean, timeoutMs = 10_000): Promise<Report> {
    const deadline = Date.now() + timeoutMs;
    for (;;) {
      const report = await this.report();
      if (isSo(report)) return report;
      if (Date.now() > deadline) throw new Error(`timeout after ${timeoutMs} ms: ${what}: ${JSON.stringify(report)}`);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  /** TLS options of a connection. */
  tls(bearer: Bearer): ConnectionOptions {
    const { certificatePem: cert, keyPem: key } = bearer;
    return {
      host: '127.0.0.1',
      port: this.port,
      servername: 'localhost',
      ca: this.authority.certificatePem,
      cert,
      key,
      ALPNProtocols: ['h2'],
    };
  }

  /** Opens another connection. */
  async connect({ certificatePem: cert, keyPem: key }: Bearer): Promise<Clients> {
    const credentials = await ClientTls.open(async () => ({ ca: this.authority.certificatePem, cert, key }), {
      reloadMs: 0,
    });
    const target = `localhost:${this.port}`;
    const channel = new ApiChannel({ target }, { credentials });
    const closed = new AbortController();
    return {
      log: channel.client(logV1.LogDefinition),
      membership: channel.client(membershipV1.MembershipServiceDefinition),
      connectRaft: () => connectFrames({ target, signal: closed.signal }, { credentials }),
      close: () => {
        channel.close();
        closed.abort();
      },
    };
  }

  /** Checks that Alice's open connection and a new one work, and that her records exist. */
  async callAsAlice(): Promise<void> {
    this.#alicesConnection ??= await this.connect(this.alice);
    const fresh = await this.connect(this.alice);
    try {
      for (const { log } of [this.#alicesConnection, fresh]) {
        const value = Buffer.from(`record of ${Date.now()}`);
        const { offset } = await log.produce({ record: { value, offset: 0n, term: 0n, type: 0 }, log: '' });
        const { record } = await log.consume({ offset, log: '' });
        if (!value.equals(record?.value ?? Buffer.alloc(0))) throw new Error(`Alice's record ${offset} was changed`);
      }
    } finally {
      fresh.close();
    }
  }

  async remove(): Promise<void> {
    this.#alicesConnection?.close();
    // An attack may have ended the process.
    if (this.#server.exitCode !== null || this.#server.signalCode !== null) return;
    const isGone = once(this.#server, 'exit');
    this.#server.disconnect();
    await isGone;
  }
}

function filesIn(dir: string): ServerFiles {
  const at = (name: string): string => join(dir, name);
  return {
    certificate: at('n1.crt'),
    key: at('n1.key'),
    authorities: at('ca/ca.crt'),
    revocations: at('ca/ca.crl'),
    model: at('model.conf'),
    policy: at('policy.csv'),
  };
}

/** Starts the server. */
export function startServer(files: ServerFiles, stderr: 'inherit' | 'pipe' = 'inherit'): ChildProcess {
  return fork(fileURLToPath(new URL('server/main.ts', import.meta.url)), [JSON.stringify(files)], {
    execArgv: ['--conditions=@commitlog/source', '--import', 'tsx', '--expose-gc', `--max-old-space-size=${heapMbMax}`],
    stdio: ['ignore', 'inherit', stderr, 'ipc'],
    serialization: 'advanced',
  });
}

function answerOf<Message>(server: ChildProcess): Promise<Message> {
  return new Promise((resolve, reject) => {
    const died = (code: number | null, signal: string | null): void =>
      reject(new Error(`the server has ended: exit code ${code}, signal ${signal}`));
    if (server.exitCode !== null || server.signalCode !== null) died(server.exitCode, server.signalCode);
    server.once('exit', died);
    server.once('message', (message) => {
      server.off('exit', died);
      resolve(message as Message);
    });
  });
}
