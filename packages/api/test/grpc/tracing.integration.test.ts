import { AsyncLocalStorage } from 'node:async_hooks';
import type { Context, ContextManager, Span, SpanOptions, Tracer } from '@opentelemetry/api';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { type CallObserver, logV1 } from '../../src/index.js';
import { drain, failureOf, openChannel, produceRequest, serve } from '../rig.js';

type Api = typeof import('@opentelemetry/api');

interface RecordedSpan {
  readonly name: string;
  readonly kind: number | undefined;
  readonly id: string;
  readonly parent: string | undefined;
  readonly attributes: Record<string, unknown>;
  status?: unknown;
  hasEnded: boolean;
}

/** Registers a minimal OpenTelemetry SDK, as an application does, and returns the spans. */
function registerTelemetry({ context, propagation, ROOT_CONTEXT, trace }: Api): RecordedSpan[] {
  const spans: RecordedSpan[] = [];
  const spanIdOf = (active: Context) => trace.getSpan(active)?.spanContext().spanId;
  const startSpan = (name: string, options: SpanOptions = {}, parent = ROOT_CONTEXT): Span => {
    const id = `${spans.length + 1}`.padStart(16, '0');
    const attributes: Record<string, unknown> = { ...options.attributes };
    const recorded: RecordedSpan = {
      name,
      kind: options.kind,
      id,
      parent: spanIdOf(parent),
      attributes,
      hasEnded: false,
    };
    spans.push(recorded);
    const span = {
      spanContext: () => ({ traceId: 'a'.repeat(32), spanId: id, traceFlags: 1 }),
      setAttribute: (key: string, value: unknown) => void Object.assign(attributes, { [key]: value }),
      setAttributes: (more: object) => void Object.assign(attributes, more),
      setStatus: (status: unknown) => void Object.assign(recorded, { status }),
      end: () => void Object.assign(recorded, { hasEnded: true }),
    };
    return span as unknown as Span;
  };
  trace.setGlobalTracerProvider({ getTracer: () => ({ startSpan }) as unknown as Tracer });
  const storage = new AsyncLocalStorage<Context>();
  context.setGlobalContextManager({
    active: () => storage.getStore() ?? ROOT_CONTEXT,
    with: (active: Context, work: () => unknown) => storage.run(active, work),
    bind: <T>(_context: unknown, target: T) => target,
    enable: () => {},
    disable: () => {},
  } as unknown as ContextManager);
  propagation.setGlobalPropagator({
    inject: (active, carrier, setter) => setter.set(carrier, 'x-span', spanIdOf(active) ?? ''),
    extract: (active, carrier, getter) => {
      const spanId = [getter.get(carrier, 'x-span')].flat()[0];
      return spanId === undefined
        ? active
        : trace.setSpanContext(active, { traceId: 'a'.repeat(32), spanId, traceFlags: 1 });
    },
    fields: () => ['x-span'],
  });
  return spans;
}

// The peer dependency's range begins at 1.0.0. The application's version is the one that we use.
describe.each([
  ['1.0.0', () => import('opentelemetry-api-1.0')],
  ['the newest version', () => import('@opentelemetry/api')],
])('tracing with @opentelemetry/api %s', (_version, load) => {
  let api: Api;
  let tracing: () => CallObserver;
  let spans: RecordedSpan[];

  beforeAll(async () => {
    api = (await load()) as unknown as Api;
    vi.resetModules();
    vi.doMock('@opentelemetry/api', () => api);
    ({ tracing } = await import('../../src/grpc/tracing.js'));
  });
  afterAll(() => {
    // The API keeps the version that registered first in a global, and rejects newer ones.
    Reflect.deleteProperty(globalThis, Symbol.for('opentelemetry.js.api.1'));
    vi.doUnmock('@opentelemetry/api');
    vi.resetModules();
  });
  beforeEach(() => {
    spans = registerTelemetry(api);
  });
  afterEach(() => {
    api.trace.disable();
    api.context.disable();
    api.propagation.disable();
  });

  it('creates a client span and a server span, its child, for each call', async () => {
    const active: Array<string | undefined> = [];
    const activeSpan = () => api.trace.getSpan(api.context.active())?.spanContext().spanId;
    const { target } = await serve(
      {
        produce: async () => {
          await new Promise((resolve) => setImmediate(resolve));
          active.push(activeSpan());
          return { offset: 0n };
        },
        async produceStream(requests, _context, responses) {
          for await (const _ of requests) {
            active.push(activeSpan());
            await responses.write({ offset: 0n });
          }
        },
      },
      {},
      { observers: [tracing()] },
    );
    const log = openChannel(target, {}, { observers: [tracing()] }).client(logV1.LogDefinition);
    await log.produce(produceRequest('x'));
    const stream = log.produceStream();
    const answers = drain(stream);
    await stream.write(produceRequest('x'));
    stream.end();
    await answers;
    const { CLIENT, SERVER } = api.SpanKind;
    expect(spans.map(({ name, kind, id, parent, hasEnded }) => [name, kind, id, parent, hasEnded])).toEqual([
      ['log.v1.Log/Produce', CLIENT, '0000000000000001', undefined, true],
      ['log.v1.Log/Produce', SERVER, '0000000000000002', '0000000000000001', true],
      ['log.v1.Log/ProduceStream', CLIENT, '0000000000000003', undefined, true],
      ['log.v1.Log/ProduceStream', SERVER, '0000000000000004', '0000000000000003', true],
    ]);
    expect(active).toEqual(['0000000000000002', '0000000000000004']);
    const [host, port] = target.split(':');
    const common = {
      'rpc.system.name': 'grpc',
      'rpc.method': 'log.v1.Log/Produce',
      'rpc.response.status_code': 'OK',
    };
    expect(spans[0]!.attributes).toEqual({ ...common, 'server.address': host, 'server.port': Number(port) });
    expect(spans[1]!.attributes).toEqual({
      ...common,
      'client.address': '127.0.0.1',
      'client.port': expect.any(Number),
    });
  });

  it("marks a client span as failed, and a server span only for the server's own errors", async () => {
    const produce = () => Promise.reject(new Error('a defect'));
    const { target } = await serve({ produce }, {}, { observers: [tracing()] });
    const log = openChannel(target, {}, { observers: [tracing()] }).client(logV1.LogDefinition);
    await failureOf(log.consume({ offset: 1n, log: '' }));
    await failureOf(log.produce(produceRequest('x')));
    const outOfRange = {
      'rpc.response.status_code': 'OUT_OF_RANGE',
      'commitlog.error.code': 'OFFSET_OUT_OF_RANGE',
    };
    const [client, server, , broken] = spans;
    expect(client).toMatchObject({ attributes: { ...outOfRange, 'error.type': 'OUT_OF_RANGE' }, status: { code: 2 } });
    expect(server).toMatchObject({ attributes: outOfRange, hasEnded: true });
    expect(server).not.toHaveProperty('status');
    expect(server!.attributes).not.toHaveProperty('error.type');
    expect(broken).toMatchObject({ attributes: { 'error.type': 'INTERNAL' }, status: { code: 2 } });
  });

  it('changes nothing without a provider', async () => {
    api.trace.disable();
    const { target } = await serve({}, {}, { observers: [tracing()] });
    const log = openChannel(target, {}, { observers: [tracing()] }).client(logV1.LogDefinition);
    expect(await log.produce(produceRequest('tea'))).toEqual({ offset: 0n });
    expect(spans).toEqual([]);
  });
});
