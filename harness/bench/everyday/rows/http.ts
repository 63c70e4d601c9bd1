/** The HTTP gateway, compared with the reference server of Durable Streams. */
import { urlsOf } from '../../../http/nodes.js';
import { HttpConnection } from '../../http/connection.js';
import { listen } from '../../http/listen.js';
import { installReference, startReference } from '../../http/reference.js';
import { Arrivals } from '../arrivals.js';
import { checkEqual, newName, numbersFrom } from '../inputs.js';
import { rate, trials } from '../measures.js';
import { type Context, onBoth, type Row, type SystemOf } from '../row.js';
import { plainNodes } from '../systems/commitlog.js';

/** The client is the URL below which streams can be created. */
const gateway: SystemOf<URL> = (checkout) => {
  const servers = plainNodes(checkout, { hasHttp: true });
  return {
    ...servers,
    start: (cluster) => servers.start(cluster).then(() => new URL('/streams/', urlsOf(cluster)[0])),
  };
};
const reference: SystemOf<URL> = () => ({
  title: 'reference server',
  nodes: { nodes: 1 },
  prepare: () => installReference().then(() => undefined),
  start: (cluster) => startReference(cluster).then(() => new URL('/v1/stream/', urlsOf(cluster)[0])),
});
const both = onBoth(gateway, reference);
const headers = { 'content-type': 'text/plain' };

export const httpRows: readonly Row[] = [
  {
    name: 'http/streams-64',
    title: 'appends of 64 clients, each to its own stream',
    ...both(async (base, context) => {
      const streams = await Promise.all(numbersFrom(0, 64).map(() => newStream(base, context)));
      return rate(streams.length, (caller) => streams[caller]!.append('x'.repeat(100)));
    }),
  },
  {
    name: 'http/readers-200',
    title: 'one append, until 200 readers of server-sent events have it',
    ...both(async (base, context) => {
      const stream = await newStream(base, context);
      const readers = numbersFrom(0, context.scaled(200));
      let [event, arrivals] = ['', new Arrivals(0, readers.length)];
      const received = readers.map(() => '');
      for (const reader of readers) {
        const onText = (text: string): void => {
          received[reader] += text;
          if (event === '' || !received[reader]!.includes(event)) return;
          received[reader] = '';
          arrivals.note(reader);
        };
        context.afterwards(await listen(base, `${stream.path}?offset=-1&live=sse`, onText));
      }
      return trials(async () => {
        [event, arrivals] = [newName(), new Arrivals(0, readers.length)];
        const beganMs = performance.now();
        await Promise.all([stream.append(event), arrivals.untilAll()]);
        return arrivals.lastMs - beganMs;
      });
    }),
  },
];

interface Stream {
  readonly path: string;
  append(text: string): Promise<unknown>;
}

/** A stream with its own connection. After the row, it must have all appended text. */
async function newStream(base: URL, { afterwards }: Context): Promise<Stream> {
  const connection = await HttpConnection.open(base);
  const path = base.pathname + newName();
  await connection.send({ method: 'PUT', path, headers });
  let appended = 0;
  afterwards(async () => {
    checkEqual('bytes', appended, await sizeOf(connection, path));
    connection.close();
  });
  const append = (text: string): Promise<unknown> => {
    appended += text.length;
    return connection.send({ method: 'POST', path, headers, body: Buffer.from(text) });
  };
  return { path, append };
}

async function sizeOf(connection: HttpConnection, path: string): Promise<number> {
  for (let [bytes, offset] = [0, '-1']; ;) {
    const page = await connection.send({ method: 'GET', path: `${path}?offset=${offset}` });
    bytes += page.body.length;
    if (page.headers.get('stream-up-to-date') === 'true') return bytes;
    offset = page.headers.get('stream-next-offset')!;
  }
}
