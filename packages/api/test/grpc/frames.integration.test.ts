import { once } from 'node:events';
import { connect } from 'node:net';
import { ChannelCredentials, ServerCredentials } from '@grpc/grpc-js';
import { describe, expect, it, vi } from 'vitest';
import { ApiError, ApiServer, ClientTls, type ClientTlsInit, logV1, type Refusal } from '../../src/index.js';
import { type ConnectFramesInit, connectFrames, type Frames, type FramesHandler } from '../../src/peer.js';
import { type Identity, TestCa } from '../certificates.js';
import {
  closeAfterTest,
  eventually,
  logClient,
  memoryLog,
  produceRequest,
  TestAuthorizer,
  testAuthenticator,
} from '../rig.js';
import { AnyProtocol, rawServer } from './frames-rig.js';

const echo: FramesHandler = (frames) => frames.receive((frame) => frames.send([frame]));

async function started(server: ApiServer, handler: FramesHandler): Promise<string> {
  server.serve(logV1.LogDefinition, memoryLog()).serveFrames(handler);
  await server.start();
  closeAfterTest(() => server.stop(0));
  return `127.0.0.1:${server.port}`;
}

async function plainServer(handler = echo, limits = {}) {
  const defects: unknown[] = [];
  const server = new ApiServer(
    { address: '127.0.0.1:0', limits },
    {
      credentials: ServerCredentials.createInsecure(),
      security: 'insecure',
      onDefect: ({ error }) => defects.push(error),
    },
  );
  return { server, defects, target: await started(server, handler) };
}

/** A connection, the frames that it has received, and the error with which it ends. */
async function open(
  target: string,
  credentials = ChannelCredentials.createInsecure(),
  init: Partial<ConnectFramesInit> = {},
): Promise<{ frames: Frames; received: Buffer[]; ended: Promise<unknown> }> {
  const frames = await connectFrames({ target, signal: new AbortController().signal, ...init }, { credentials });
  closeAfterTest(() => frames.close());
  const received: Buffer[] = [];
  return { frames, received, ended: frames.receive((frame) => received.push(frame)).catch((error: unknown) => error) };
}

describe('framed connections', () => {
  it('carry frames of any size in their order, on the port of gRPC', async () => {
    const { target } = await plainServer();
    const { frames, received } = await open(target);
    const sent = [1, 4, 5000, 70_000, 3_000_000, 2].map((bytes) => Buffer.alloc(bytes, `${bytes},`));
    for (const frame of sent) frames.send([frame.subarray(0, 3), frame.subarray(3)]);
    expect(await logClient(target).produce(produceRequest('tea'))).toEqual({ offset: 0n });
    await eventually(() => received.length === sent.length, 'all frames are back');
    expect(received.map((frame, at) => frame.equals(sent[at]!))).not.toContain(false);
  });

  it('join a frame that arrives byte by byte, and skip empty ones', async () => {
    const bytes = [0, 0, 0, 2, 7, 8, 0, 0, 0, 0, 0, 0, 0, 1, 9];
    const target = await rawServer((socket) => {
      const next = (): void => {
        if (bytes.length > 0) socket.write(Buffer.from(bytes.splice(0, 1)), () => setImmediate(next));
      };
      next();
    });
    const { received } = await open(target);
    await eventually(() => received.length === 2, 'both frames have arrived');
    expect(received.map((frame) => [...frame])).toEqual([[7, 8], [9]]);
  });

  it('do not change a frame when later ones arrive', async () => {
    const { frames, received } = await open((await plainServer()).target);
    for (const [count, text] of ['one', 'two', 'six'].entries()) {
      frames.send([Buffer.from(text)]);
      await eventually(() => received.length > count, 'the frame is back');
    }
    expect(received.map(String)).toEqual(['one', 'two', 'six']);
  });

  it('end with the error of the handler, and hide its defects', async () => {
    const defect = new Error('a secret');
    const { target, defects } = await plainServer((frames) =>
      frames.receive((frame) => {
        throw frame.length === 1 ? new ApiError('WRONG_NODE', 'another node is here') : defect;
      }),
    );
    const [one, other] = [await open(target), await open(target)];
    one.frames.send([Buffer.alloc(1)]);
    other.frames.send([Buffer.alloc(2)]);
    expect(await one.ended).toMatchObject({ code: 'WRONG_NODE', message: 'another node is here' });
    expect(await other.ended).toMatchObject({ code: 'INTERNAL', message: expect.not.stringContaining('secret') });
    expect(defects).toEqual([defect]);
  });

  it('refuse a frame above the limit for messages', async () => {
    const { frames, ended } = await open((await plainServer(echo, { messageBytesMax: 100 })).target);
    frames.send([Buffer.alloc(101)]);
    expect(await ended).toMatchObject({ code: 'MESSAGE_TOO_LARGE' });
  });

  it('end when the server stops, and do not delay it', async () => {
    const { server, target } = await plainServer();
    const { frames, received, ended } = await open(target);
    frames.send([Buffer.alloc(1)]);
    await eventually(() => received.length === 1, 'the server has answered');
    await server.stop(2 ** 30);
    expect(await ended).toMatchObject({ code: 'STOPPING' });
  });

  it('send empty frames while they are idle, and end if the other side is silent', async () => {
    const heard: number[] = [];
    const target = await rawServer((socket) => socket.on('data', (bytes: Buffer) => heard.push(...bytes)));
    const { ended } = await open(target, undefined, { silentMsMax: 40 });
    expect(await ended).toMatchObject({ code: 'UNAVAILABLE', message: expect.stringContaining('silent') });
    await eventually(() => heard.length >= 4, 'an empty frame has arrived');
    expect(new Set(heard)).toEqual(new Set([0]));
  });

  it('do not keep a connection open that sends nothing', async () => {
    const { server } = await plainServer(echo, { prefaceMs: 50 });
    const socket = connect(server.port, '127.0.0.1').resume();
    expect(await once(socket, 'close')).toEqual([false]);
  });
});

describe('framed connections with TLS', () => {
  async function secured() {
    const ca = await TestCa.create();
    const refusals: Refusal[] = [];
    const security = {
      ...{ authenticator: testAuthenticator, authorizer: new TestAuthorizer([]) },
      onRefused: (refusal: Refusal) => refusals.push(refusal),
    };
    const credentials = new AnyProtocol(ca, await ca.issue('server'));
    const server = new ApiServer({ address: '127.0.0.1:0' }, { credentials, security, onDefect: () => {} });
    const target = await started(server, (frames, principal) =>
      frames.receive(() => frames.send([Buffer.from(JSON.stringify(principal))])),
    );
    const as = async (identity: Identity, init: ClientTlsInit = {}): Promise<ClientTls> => {
      const tls = await ClientTls.open(async () => ({ ca: ca.pem, ...identity }), init);
      closeAfterTest(() => tls.close());
      return tls;
    };
    return { ca, target, refusals, as, node: await ca.issue('n2', 'spiffe://c/node/n2') };
  }

  it('tell the handler which node it is', async () => {
    const { target, as, node } = await secured();
    const { frames, received } = await open(target, await as(node));
    frames.send([Buffer.alloc(1)]);
    await eventually(() => received.length === 1, 'the server has answered');
    expect(JSON.parse(received[0]!.toString())).toMatchObject({ kind: 'node', nodeId: 'n2' });
  });

  it('refuse clients, and report them', async () => {
    const { ca, target, refusals, as } = await secured();
    const { frames, received, ended } = await open(target, await as(await ca.issue('alice')));
    frames.send([Buffer.alloc(1)]);
    expect(await ended).toMatchObject({ code: 'PERMISSION_DENIED' });
    expect(received).toEqual([]);
    expect(refusals).toMatchObject([{ principal: { subject: 'alice' } }]);
  });

  it('refuse a server of another CA, also if Node.js is told to accept all', async () => {
    const [ours, theirs] = [await secured(), await secured()];
    vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0');
    closeAfterTest(() => void vi.unstubAllEnvs());
    await expect(open(theirs.target, await ours.as(ours.node))).rejects.toThrow(/certificate/);
  });

  it('check the server at the handshake, and while they are open', async () => {
    const { target, as, node } = await secured();
    let problem: Error | undefined;
    const tls = await as(node, { checkServerIdentity: () => problem });
    const { ended } = await open(target, tls);
    problem = new Error('its certificate was revoked');
    tls.recheck();
    expect(await ended).toMatchObject({ code: 'UNAVAILABLE' });
    await expect(open(target, tls)).rejects.toBe(problem);
  });
});
