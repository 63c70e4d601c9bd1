/**
 * A gateway loses an HTTP/2 connection with unsent responses. A mistake there makes Node.js
 * allocate memory in an endless loop. So http2.integration.test.ts runs this in a limited process.
 */
import { once } from 'node:events';
import { connect, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { openGateway } from './open-gateway.js';
import { selfSigned } from './self-signed.js';

const tls = await selfSigned();
const sockets: Socket[] = [];
const responses: ServerHttp2Stream[] = [];
const { url, gateway } = await openGateway(
  { tls },
  {
    routes: ({ server }) => {
      server.on('secureConnection', (socket: Socket) => sockets.push(socket));
      server.on('stream', (stream: ServerHttp2Stream) => responses.push(stream));
    },
  },
);
const session = connect(url, { ca: tls.certificate }).on('error', () => {});
await once(session.request({ ':method': 'PUT', ':path': '/streams/a' }).end().resume(), 'close');
for (let reader = 0; reader < 2; reader += 1) {
  await once(
    session.request({ ':path': '/streams/a?offset=-1&live=sse' }).on('error', () => {}),
    'data',
  );
}
const socket = sockets[0]!;
socket.prependListener('close', () => {
  // The reset of the second reader sends the data of the first.
  responses[1]!.write(':\n\n');
  responses[2]!.end();
});
await once(socket.destroy(), 'close');
await gateway.stop();
process.stdout.write('done\n', () => process.exit());
