import { describe, expect, it } from 'vitest';
import { type CallObserver, type CallOutcome, type CallStart, logV1, offsetOutOfRange } from '../../src/index.js';
import {
  drain,
  eventually,
  failureOf,
  logClient,
  openChannel,
  produceRequest,
  serve,
  serveSecured,
  TestAuthorizer,
} from '../rig.js';

type Seen = CallStart & Partial<CallOutcome>;

function recorder(): { observer: CallObserver; seen: Seen[] } {
  const seen: Seen[] = [];
  const observer: CallObserver = (call) => {
    const entry: Seen = { ...call };
    seen.push(entry);
    return { ended: (outcome) => void Object.assign(entry, outcome) };
  };
  return { observer, seen };
}

describe('an observer of a server', () => {
  it('is called once for each call, however it ends', async () => {
    const { observer, seen } = recorder();
    const served = await serve(
      {
        consume: () => {
          throw offsetOutOfRange(1, { start: 0, end: 1 });
        },
        openProducer: () => {
          throw new Error('a defect');
        },
      },
      {},
      { observers: [observer] },
    );
    const log = logClient(served.target, { limits: { messageBytesMax: 16_000_000 } });
    await log.produce(produceRequest('tea'));
    await failureOf(log.consume({ offset: 1n, log: '' }));
    await failureOf(log.openProducer({ log: '', name: '' }));
    await failureOf(log.produce(produceRequest(Buffer.alloc(9_000_000))));
    const stream = log.produceStream();
    const answers = drain(stream);
    for (let i = 0; i < 3; i++) await stream.write(produceRequest('x'));
    stream.end();
    await answers;
    const cancelled = log.consumeStream({ offset: 0n, log: '' });
    const end = failureOf(drain(cancelled));
    await eventually(() => seen.length === 6, 'the last call has arrived');
    cancelled.cancel();
    await end;
    await eventually(() => seen.every(({ code }) => code !== undefined), 'every call has ended');
    const outcomes = seen.map((each) => [
      each.method.split('/')[2],
      each.isStream,
      each.code,
      each.error?.code,
      each.messagesReceived,
      each.messagesSent,
    ]);
    expect(outcomes).toEqual([
      ['Produce', false, 'OK', undefined, 1, 1],
      ['Consume', false, 'OUT_OF_RANGE', 'OFFSET_OUT_OF_RANGE', 1, 0],
      ['OpenProducer', false, 'INTERNAL', 'INTERNAL', 1, 0],
      ['Produce', false, 'RESOURCE_EXHAUSTED', 'MESSAGE_TOO_LARGE', 0, 0],
      ['ProduceStream', true, 'OK', undefined, 3, 3],
      ['ConsumeStream', true, 'CANCELLED', undefined, 1, 4],
    ]);
    for (const { side, peer, durationMs, principal } of seen) {
      expect([side, principal]).toEqual(['server', { kind: 'client', subject: 'anonymous' }]);
      expect(peer).toMatch(/^127\.0\.0\.1:\d+$/);
      expect(durationMs).toBeGreaterThan(0);
    }
    expect(seen[2]!.error!.metadata.id).toBe(served.defects[0]!.id);
  });

  it('that throws is reported as a defect, and the server continues', async () => {
    const throwing: CallObserver = () => ({
      ended() {
        throw new Error('a defect');
      },
    });
    const { target, defects } = await serve({}, {}, { observers: [throwing] });
    const log = logClient(target);
    expect(await log.produce(produceRequest('tea'))).toEqual({ offset: 0n });
    expect(await log.produce(produceRequest('tea'))).toEqual({ offset: 1n });
    expect(defects).toMatchObject([{ error: new Error('a defect') }, { error: new Error('a defect') }]);
  });

  it('is called for refused callers, with their identity', async () => {
    const { observer, seen } = recorder();
    const authorizer = new TestAuthorizer([]);
    const secured = await serveSecured(authorizer, {}, { observers: [observer] });
    const clientAs = async (name: string) => secured.as(await secured.ca.issue(name)).client(logV1.LogDefinition);
    await failureOf((await clientAs('unnamed')).getServers({}));
    await failureOf((await clientAs('bob')).produce(produceRequest('x')));
    expect(seen.map(({ code, principal }) => [code, principal])).toEqual([
      ['UNAUTHENTICATED', undefined],
      ['PERMISSION_DENIED', { kind: 'client', subject: 'bob' }],
    ]);
  });
});

it('an observer of a channel is called once for each call', async () => {
  const { observer, seen } = recorder();
  const { target } = await serve();
  const log = openChannel(target, {}, { observers: [observer] }).client(logV1.LogDefinition);
  await log.produce(produceRequest('tea'));
  await failureOf(log.consume({ offset: 5n, log: '' }));
  const stream = log.produceStream();
  const answers = drain(stream);
  await stream.write(produceRequest('x'));
  stream.end();
  await answers;
  expect(
    seen.map(({ side, method, code, messagesSent, messagesReceived }) => [
      side,
      method,
      code,
      messagesSent,
      messagesReceived,
    ]),
  ).toEqual([
    ['client', '/log.v1.Log/Produce', 'OK', 1, 1],
    ['client', '/log.v1.Log/Consume', 'OUT_OF_RANGE', 1, 0],
    ['client', '/log.v1.Log/ProduceStream', 'OK', 1, 1],
  ]);
});
