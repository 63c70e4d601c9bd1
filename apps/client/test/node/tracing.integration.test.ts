import { AsyncLocalStorage } from 'node:async_hooks';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { until } from '@commitlog/simulation/test/until.js';
import { type Context, context, ROOT_CONTEXT, type Span, SpanKind, type SpanOptions, trace } from '@opentelemetry/api';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { connect, text } from '../../src/index.js';

const spans: RecordedSpan[] = [];

class RecordedSpan {
  readonly spanId = `${spans.push(this)}`.padStart(16, '0');
  readonly traceId: string;
  readonly name: string;
  readonly options: SpanOptions;
  hasEnded = false;

  constructor(name: string, options: SpanOptions = {}, parent = context.active()) {
    this.name = name;
    this.options = options;
    this.traceId = trace.getSpanContext(parent)?.traceId ?? this.spanId.repeat(2);
  }

  get links(): string[] {
    return this.options.links!.map((link) => link.context.spanId);
  }

  spanContext = () => ({ traceId: this.traceId, spanId: this.spanId, traceFlags: 1 });
  setAttribute = (key: string, value: string) => Object.assign(this.options.attributes!, { [key]: value });
  setAttributes = (attributes: object) => Object.assign(this.options.attributes!, attributes);
  setStatus = () => {};
  addEvent = () => {};
  end = () => Object.assign(this, { hasEnded: true });
}

let cluster: TestCluster;

beforeAll(async () => {
  const storage = new AsyncLocalStorage<Context>();
  const startSpan = (...given: ConstructorParameters<typeof RecordedSpan>) => new RecordedSpan(...given);
  trace.setGlobalTracerProvider({ getTracer: () => ({ startSpan }) as never });
  context.setGlobalContextManager({
    active: () => storage.getStore() ?? ROOT_CONTEXT,
    with: (active: Context, work: () => unknown) => storage.run(active, work),
    disable: () => storage.disable(),
  } as never);
  cluster = await createTestCluster({ nodes: 1 });
});
afterAll(async () => {
  await cluster.stop();
  trace.disable();
  context.disable();
});

async function open(name: string, traceHeaders: boolean) {
  const client = await connect({ servers: cluster.addresses, insecure: true, codec: text(), traceHeaders });
  onTestFinished(() => client.close());
  await client.logs.create(name);
  return { client, log: client.log(name) };
}

async function request(work: () => unknown): Promise<RecordedSpan> {
  const span = new RecordedSpan('request');
  await context.with(trace.setSpan(ROOT_CONTEXT, span as unknown as Span), work);
  return span;
}

const namesIn = ({ traceId }: RecordedSpan) => spans.filter((span) => span.traceId === traceId).map(({ name }) => name);

test('the trace of each request has its own append, and nothing of others', async () => {
  const { log } = await open('orders', false);
  const requests: RecordedSpan[] = [];
  const work = async (): Promise<void> => {
    for (let count = 0; count < 10; count += 1) requests.push(await request(() => log.append('tea')));
  };
  await Promise.all(Array.from({ length: 20 }, work));
  await log.append('untraced');
  for (const each of requests) expect(namesIn(each)).toEqual(['request', 'append orders']);
  expect(spans.filter(({ name, hasEnded }) => name === 'append orders' && hasEnded)).toHaveLength(201);
  expect((await log.get(0)).headers).toEqual([]);
});

test("a call's span names the server that has answered", async () => {
  const { client } = await open('described', false);
  const { traceId } = await request(() => client.logs.describe('described'));
  const call = spans.find((span) => span.traceId === traceId && span.options.kind === SpanKind.CLIENT);
  const { 'server.address': host, 'server.port': port } = call!.options.attributes!;
  expect([`${host as string}:${port as number}`]).toEqual(cluster.addresses);
});

test('each attempt runs in a linked span, whose context its results carry', async () => {
  const { client, log } = await open('jobs', true);
  const origin = await request(() => log.append('tea'));
  const active: RecordedSpan[] = [];
  const consumer = client.consumer({ group: 'billing', logs: 'jobs', retry: { first: '1ms', max: '1ms' } });
  const starter = await request(() => {
    void consumer.transform({ to: 'default', codec: text() }, async ({ value }, { attempt }) => {
      active.push(trace.getActiveSpan() as unknown as RecordedSpan);
      if (attempt === 1) throw new RangeError('no cups');
      // Getters of a class are no own properties.
      return new (class {
        get value() {
          return value;
        }
      })();
    });
  });
  await until('the result is written', () => consumer.logs[0]?.cursor === 1);
  const common = { name: 'process jobs', links: [origin.spanId], hasEnded: true };
  expect(active).toMatchObject([
    { ...common, options: { attributes: { 'error.type': 'RangeError' } } },
    { ...common, options: { kind: SpanKind.CONSUMER, attributes: { 'messaging.consumer.group.name': 'billing' } } },
  ]);
  expect(`${(await client.log('default').get(0)).header('traceparent')}`).toBe(
    `00-${active[1]!.traceId}-${active[1]!.spanId}-01`,
  );
  expect(namesIn(starter)).toEqual(['request']);
});

test('a traced result with an unknown field is refused', async () => {
  const { client, log } = await open('typos', true);
  await log.append('tea');
  const errors: unknown[] = [];
  const on = { deadLetter: ({ error }: { readonly error: unknown }) => void errors.push(error) };
  await using consumer = client.consumer({ group: 'typos', logs: 'typos', maxAttempts: 1, on });
  void consumer.transform({ to: 'default', codec: text() }, ({ value }) => ({ value, Key: 'ada' }));
  await until('the record is processed', () => consumer.logs[0]?.cursor === 1);
  expect(errors).toMatchObject([{ message: expect.stringContaining('a record has no field "Key"') }]);
});

test('a batch links to each valid origin once, and a given traceparent stays', async () => {
  const { client, log } = await open('mails', true);
  const given = ['wrong', `00-${'0'.repeat(32)}-${'c'.repeat(16)}-01`, `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`];
  const records = given.map((traceparent) => ({ value: '', headers: { traceparent } }));
  const origin = await request(() => log.appendBatch([...records, { value: '' }, { value: '' }]));
  const consumer = client.consumer({ group: 'mail', logs: 'mails' });
  await consumer.runBatches(() => void consumer.close());
  expect(spans.find(({ name }) => name === 'process mails')!.links).toEqual(['b'.repeat(16), origin.spanId]);
});

test('the records of transactions carry the span of their caller or handler', async () => {
  const { client, log } = await open('bills', true);
  await client.logs.create('paid');
  const origin = await request(() => client.transaction([{ log: 'bills', records: [{ value: 'tea' }] }]));
  expect(`${(await log.get(0)).header('traceparent')}`).toBe(`00-${origin.traceId}-${origin.spanId}-01`);
  const consumer = client.consumer({ group: 'pay', logs: 'bills' });
  void consumer.transact(async ({ value }) => [{ log: 'paid', records: [{ value }] }]);
  await until('the result is committed', () => consumer.logs[0]?.cursor === 1);
  const { traceId, spanId } = spans.find(({ name }) => name === 'process bills')!;
  expect(`${(await client.log('paid').get(0)).header('traceparent')}`).toBe(`00-${traceId}-${spanId}-01`);
});
