import { ApiChannel, ChannelCredentials, logV1 } from '@commitlog/api';
import { type Span, SpanKind, type SpanOptions, type Tracer, trace } from '@opentelemetry/api';
import { expect, it } from 'vitest';
import { createTestCluster } from '../../src/index.js';

it('creates a server span for a call of a client', async () => {
  const ended: string[] = [];
  const startSpan = (name: string, { kind }: SpanOptions): Span => {
    const end = () => void ended.push(`${SpanKind[kind!]} ${name}`);
    return { setAttribute: () => {}, setStatus: () => {}, end } as unknown as Span;
  };
  trace.setGlobalTracerProvider({ getTracer: () => ({ startSpan }) as unknown as Tracer });
  const cluster = await createTestCluster({ nodes: 1 });
  const credentials = ChannelCredentials.createInsecure();
  const channel = new ApiChannel({ target: cluster.addresses[0]! }, { credentials });
  try {
    await channel.client(logV1.LogDefinition).getServers({});
    expect(ended).toContain('SERVER log.v1.Log/GetServers');
  } finally {
    channel.close();
    await cluster.stop();
    trace.disable();
  }
});
