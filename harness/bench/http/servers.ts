import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { HttpNodes } from '../../http/nodes.js';
import { install } from '../peers/programs.js';

/** Servers of the Durable Streams protocol, with plain HTTP. */
export interface HttpServers {
  /** The addresses below which streams can be created. */
  readonly bases: readonly URL[];
  stop(): Promise<void>;
}

/** Three nodes in processes of their own, with default settings and without TLS. */
export async function startCommitlog(dir: string): Promise<HttpServers> {
  const nodes = await HttpNodes.start(dir);
  return { bases: nodes.urls.map((url) => new URL('/streams/', url)), stop: () => nodes.stop() };
}

const [referenceName, referenceVersion] = ['@durable-streams/server', '0.3.7'];
const referenceServer = fileURLToPath(new URL('./reference-server.mjs', import.meta.url));

/** The protocol's reference server, a single process that syncs each append. */
export async function startReference(dir: string, signal: AbortSignal): Promise<HttpServers> {
  const installed = await install(referenceName, referenceVersion, signal);
  await mkdir(dir, { recursive: true });
  const module = `${installed}/node_modules/${referenceName}/dist/index.js`;
  const server = spawn(process.execPath, [referenceServer, module, dir], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  const exited = once(server, 'exit');
  const [url] = (await Promise.race([
    once(server, 'message'),
    exited.then(() => Promise.reject(new Error('the reference server has ended'))),
  ])) as [string];
  return {
    bases: [new URL('/v1/stream/', url)],
    async stop() {
      server.kill('SIGKILL');
      await exited;
    },
  };
}
