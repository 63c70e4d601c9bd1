import { Buffer } from 'node:buffer';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { type Condition, KvError, type KvStore, type RequestId } from '@commitlog/kv';
import { nodeOf } from '@commitlog/raft';

interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string;
}

/** Maximum size of a request body. A larger value does not fit into an entry of the log. */
const bodyBytesMax = 1024 * 1024;

/**
 * The HTTP API of one node:
 *
 * - `GET /keys/x` returns the value, with its revision as `ETag`. Every node answers it.
 * - `PUT /keys/x` sets the value. With `If-Match: "7"` only if the revision is 7, and with
 *   `If-None-Match: *` only if the key does not exist: this is compare-and-set.
 * - `POST /keys/x` appends to the value.
 * - `POST /sessions` opens a session. A write with the headers `Session` and `Sequence` takes
 *   effect once, however often it is sent.
 *
 * Only the leader writes. Other nodes redirect to it.
 *
 * @param urls the URL of each node
 */
export function createApi(store: KvStore, urls: ReadonlyMap<string, string>): Server {
  return createServer((request, response) => {
    answerTo(store, request)
      .catch((error: unknown) => refusal(error, request.url!, urls))
      .then(({ status, headers, body }) => response.writeHead(status, headers).end(body))
      .catch(() => response.destroy());
  });
}

async function answerTo(store: KvStore, request: IncomingMessage): Promise<Answer> {
  const [, folder, ...segments] = request.url!.split('?')[0]!.split('/');
  if (request.method === 'POST' && folder === 'sessions') return { status: 201, body: `${await store.openSession()}` };
  if (folder !== 'keys') return { status: 404, body: 'expected /keys/NAME or /sessions\n' };
  const key = decodeURIComponent(segments.join('/'));
  switch (request.method) {
    case 'GET':
      return await read(store, key);
    case 'PUT':
    case 'POST': {
      const value = await bodyOf(request);
      if (value === undefined) return { status: 413, body: `expected a body of at most ${bodyBytesMax} bytes\n` };
      if (request.method === 'POST') return await append(store, request, key, value);
      return await write(store, request, { key, value, condition: conditionOf(key, request) });
    }
    default:
      return { status: 405, body: 'expected GET, PUT or POST\n' };
  }
}

async function read(store: KvStore, key: string): Promise<Answer> {
  const found = await store.get(key);
  if (found === undefined) return { status: 404, body: `there is no key "${key}"\n` };
  return { status: 200, headers: { etag: `"${found.modRevision}"` }, body: found.value };
}

/**
 * Reads the value, and writes the longer one if it has not changed meanwhile. If this request was
 * executed before, the store returns its first answer and does not look at the new value.
 */
async function append(store: KvStore, request: IncomingMessage, key: string, more: Buffer): Promise<Answer> {
  const found = await store.get(key);
  const value = Buffer.concat([found?.value ?? Buffer.alloc(0), more]);
  return await write(store, request, { key, value, condition: { key, modRevision: found?.modRevision ?? 0 } });
}

async function write(
  store: KvStore,
  request: IncomingMessage,
  {
    key,
    value,
    condition,
  }: { readonly key: string; readonly value: Buffer; readonly condition: Condition | undefined },
): Promise<Answer> {
  const conditions = condition === undefined ? [] : [condition];
  const transaction = { if: conditions, do: [{ kind: 'put', key, value }] } as const;
  const { succeeded, revision } = await store.transact(transaction, requestIdOf(request));
  if (!succeeded) return { status: 412, body: 'the key has another revision, so nothing was written\n' };
  return { status: 204, headers: { etag: `"${revision}"` } };
}

function conditionOf(key: string, { headers }: IncomingMessage): Condition | undefined {
  if (headers['if-none-match'] === '*') return { key, modRevision: 0 };
  const revision = headers['if-match']?.replaceAll('"', '');
  return revision === undefined ? undefined : { key, modRevision: Number(revision) };
}

function requestIdOf({ headers }: IncomingMessage): RequestId | undefined {
  if (headers.session === undefined) return undefined;
  return { session: Number(headers.session), sequence: Number(headers.sequence) };
}

/** @returns `undefined` if the body is too large */
async function bodyOf(request: IncomingMessage): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bodyBytesMax) break;
    chunks.push(chunk);
  }
  // Discard the rest. If the connection were closed, the client could miss the response.
  request.resume();
  return bytes > bodyBytesMax ? undefined : Buffer.concat(chunks);
}

/** 503 means: send the same request again, to any node. */
function refusal(error: unknown, path: string, urls: ReadonlyMap<string, string>): Answer {
  if (!(error instanceof KvError)) return { status: 400, body: `${String(error)}\n` };
  const body = `${error.message}\n`;
  switch (error.code) {
    case 'not-leader': {
      const url = error.leader ? urls.get(nodeOf(error.leader)) : undefined;
      return url === undefined ? { status: 503, body } : { status: 307, headers: { location: `${url}${path}` }, body };
    }
    case 'invalid':
      return { status: 400, body };
    case 'session-expired':
      return { status: 410, body };
    case 'full':
      return { status: 507, body };
    default:
      return { status: 503, body };
  }
}
