import type { Metadata } from '@grpc/grpc-js';
import {
  context,
  propagation,
  SpanKind,
  SpanStatusCode,
  type TextMapGetter,
  type TextMapSetter,
  trace,
} from '@opentelemetry/api';
import type { GrpcCodeName } from '../grpc-code.js';
import type { CallObserver } from './observer.js';

const getter: TextMapGetter<Metadata> = {
  keys: (metadata) => Object.keys(metadata.getMap()),
  get: (metadata, key) => metadata.get(key).map(String),
};

const setter: TextMapSetter<Metadata> = { set: (metadata, key, value) => metadata.set(key, value) };

/** Status codes that are errors of the server. The others are the caller's. */
const serverErrors: ReadonlySet<GrpcCodeName> = new Set([
  'UNKNOWN',
  'DEADLINE_EXCEEDED',
  'UNIMPLEMENTED',
  'INTERNAL',
  'UNAVAILABLE',
  'DATA_LOSS',
] as const);

/**
 * Creates an OpenTelemetry span for each call. Client and server spans are linked through the
 * registered propagator. Names and attributes follow OpenTelemetry's semantic conventions for gRPC,
 * version 1.45. The application registers the provider; without one, calls are not slower.
 */
export function tracing(): CallObserver {
  const tracer = trace.getTracer('@commitlog/api');
  return ({ side, method: path, peer, metadata }) => {
    const method = path.slice(1);
    const isServer = side === 'server';
    const parent = isServer ? propagation.extract(context.active(), metadata, getter) : context.active();
    const attributes = {
      'rpc.system.name': 'grpc',
      'rpc.method': method,
      ...(isServer && addressOf('client', peer)),
    };
    const kind = isServer ? SpanKind.SERVER : SpanKind.CLIENT;
    const span = tracer.startSpan(method, { kind, attributes }, parent);
    const within = trace.setSpan(parent, span);
    if (!isServer) propagation.inject(within, metadata, setter);
    return {
      run: (work) => context.with(within, work),
      ended({ code, error, serverAddress }) {
        // A channel's target may stand for many servers, one of which is chosen after the start.
        if (serverAddress !== undefined) span.setAttributes(addressOf('server', serverAddress));
        span.setAttribute('rpc.response.status_code', code);
        if (error !== undefined) span.setAttribute('commitlog.error.code', error.reason);
        if (isServer ? serverErrors.has(code) : code !== 'OK') {
          span.setAttribute('error.type', code);
          span.setStatus({ code: SpanStatusCode.ERROR, message: error?.message ?? code });
        }
        span.end();
      },
    };
  };
}

/** @param peer `host:port`, with brackets around an IPv6 address, or another target of gRPC */
function addressOf(side: 'client' | 'server', peer: string): Record<string, string | number> {
  const [, host, port] = /^\[?([^[\]]+)\]?:(\d+)$/.exec(peer) ?? [];
  return host === undefined
    ? { [`${side}.address`]: peer }
    : { [`${side}.address`]: host, [`${side}.port`]: Number(port) };
}
