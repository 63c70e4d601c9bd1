import { ApiError, anonymous, type CallContext, fromStatus, manyLogsV1 } from '@commitlog/api';
import type { AppendOptions, Call, Caller, ReadOptions } from '@commitlog/broker';
import { brokerWith } from '@commitlog/broker/test/test-broker.js';
import { nodeClock } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { ManyLogsService } from '../../src/grpc/many-logs-service.js';

type Components = ConstructorParameters<typeof ManyLogsService>[0];

/** A caller that may use all logs but `secret`. */
function contextOf(signal: AbortSignal): CallContext {
  const mayUse = (log: string): boolean => log !== 'secret';
  return { method: '', principal: anonymous, peer: '', deadlineMs: 0, signal, mayUse, timesForwarded: 0 };
}

/** A stream of a client: what it sends, and what it has received. */
function stream<Request, Response>() {
  const requests: Request[] = [];
  const received: Response[] = [];
  let isOver = false;
  let wake = (): void => {};
  async function* sent(): AsyncGenerator<Request> {
    while (!isOver || requests.length > 0) {
      if (requests.length > 0) yield requests.shift()!;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  }
  return {
    received,
    requests: sent(),
    responses: { write: async (response: Response) => void received.push(response) } as never,
    send: async (...more: readonly Request[]): Promise<void> => {
      requests.push(...more);
      wake();
      for (let turn = 0; turn < 100; turn += 1) await Promise.resolve();
    },
    end: (): void => {
      isOver = true;
      wake();
    },
  };
}

const { AppendManyRequest, ReadManyRequest } = manyLogsV1;

type Fake = (call: Call, ...rest: never[]) => unknown;

/** A service whose sessions check permissions, and then call these. The caller is passed last. */
function serviceWith(
  fakes: Partial<Record<'append' | 'openProducer' | 'read', Fake>>,
  quotas = brokerWith({}),
): ManyLogsService {
  const session = (caller: Caller) => {
    const real = brokerWith({}).session(caller);
    const checked = Object.entries(fakes).map(([name, fake]) => [
      name,
      (call: Call, ...rest: never[]) => {
        real.require(name === 'read' ? 'consume' : 'produce', call.log);
        return fake(call, ...rest, caller as never);
      },
    ]);
    return Object.assign(real, Object.fromEntries(checked));
  };
  const broker = { session, throttle: quotas.throttle.bind(quotas) };
  const components = { broker, observeAppend: () => () => {} };
  return new ManyLogsService({ ...components, clock: nodeClock } as unknown as Components);
}

const appendedAt = (baseOffset: number) => ({ baseOffset, term: 1, appendTime: 0, isDuplicate: false });

const codeOf = (result: manyLogsV1.AppendManyResponse['result']): string =>
  result?.$case === 'error' ? fromStatus(result.value).code : `${result?.$case}`;

it('answers the appends to one log in order, and does not let other logs wait', async () => {
  const answers = new Map<string, (offset: number) => void>();
  const append = ({ log }: Call, _batch: Buffer, { expectedOffset }: AppendOptions) =>
    new Promise((resolve) => answers.set(`${log} ${expectedOffset}`, (offset) => resolve(appendedAt(offset))));
  const openProducer = async () => ({ producerId: 7, producerEpoch: 0 });
  const service = serviceWith({ append, openProducer });
  const client = stream<manyLogsV1.AppendManyRequest, manyLogsV1.AppendManyResponse>();
  const done = service.appendMany(client.requests, contextOf(new AbortController().signal), client.responses);
  const request = (number: bigint, log: string, expectedOffset: bigint) =>
    AppendManyRequest.fromPartial({ number, action: { $case: 'append', value: { log, expectedOffset } } });
  const opening = (number: bigint, log: string) =>
    AppendManyRequest.fromPartial({ number, action: { $case: 'openProducer', value: { log } } });

  await client.send(request(1n, 'a', 0n), request(2n, 'a', 1n), request(3n, 'b', 0n), request(4n, 'secret', 0n));
  await client.send(opening(5n, 'a'), opening(6n, 'secret'));
  answers.get('a 1')!(1);
  answers.get('b 0')!(0);
  await client.send();
  const results = client.received.splice(0).map(({ number, result }) => `${number}: ${codeOf(result)}`);
  expect(results.sort()).toEqual(['3: appended', '4: PERMISSION_DENIED', '5: opened', '6: PERMISSION_DENIED']);
  answers.get('a 0')!(0);
  await client.send();
  expect(client.received.map(({ number }) => number)).toEqual([1n, 2n]);
  client.end();
  await done;
});

const appendTo = (log: string, at = 0) =>
  AppendManyRequest.fromPartial({ number: BigInt(at), action: { $case: 'append', value: { log } } });
const bundleOf = (messages: manyLogsV1.AppendManyRequest[]): manyLogsV1.AppendManyRequest => ({
  number: 0n,
  acceptsBundles: true,
  action: { $case: 'bundle', value: { messages } },
});

it('checks each request of a bundle, and answers without waiting for a slow log', async () => {
  let offset = 0;
  const append = async ({ log }: Call) => (log === 'slow' ? await new Promise(() => {}) : appendedAt(offset++));
  const client = stream<manyLogsV1.AppendManyRequest, manyLogsV1.AppendManyResponse>();
  void serviceWith({ append }).appendMany(client.requests, contextOf(new AbortController().signal), client.responses);

  await client.send(bundleOf(['slow', 'secret', 'a', 'a'].map(appendTo)));

  const messages = [
    { number: 1n, result: { $case: 'error' } },
    { number: 2n, result: { value: { baseOffset: 0n } } },
    { number: 3n, result: { value: { baseOffset: 1n } } },
  ];
  await expect.poll(() => client.received).toMatchObject([{ result: { value: { messages } } }]);
});

it.each([
  ['got 1001', Array.from({ length: 1000 }, () => appendTo('a'))],
  ['got another bundle', [bundleOf([])]],
  ['got none', [AppendManyRequest.fromPartial({})]],
])('appends nothing of an invalid bundle: %s', async (message, more) => {
  const logs: string[] = [];
  const service = serviceWith({ append: ({ log }) => appendedAt(logs.push(log)) });
  const client = stream<manyLogsV1.AppendManyRequest, manyLogsV1.AppendManyResponse>();
  await client.send(bundleOf([appendTo('a'), ...more]));

  const done = service.appendMany(client.requests, contextOf(new AbortController().signal), client.responses);

  await expect(done).rejects.toThrow(message);
  expect(logs).toEqual([]);
});

it('sends as many responses of a read as the client accepts, and ends a read alone', async () => {
  const ended: string[] = [];
  const logs = {
    async *read({ log }: Call, _: ReadOptions, { signal }: Caller) {
      try {
        if (log === 'missing') throw new ApiError('LOG_NOT_FOUND', 'there is no such log');
        for (let nextOffset = 1; !signal.aborted; nextOffset += 1)
          yield { bytes: Buffer.alloc(0), nextOffset, endOffset: 9 };
      } finally {
        ended.push(log);
      }
    },
  };
  const service = serviceWith(logs);
  const client = stream<manyLogsV1.ReadManyRequest, manyLogsV1.ReadManyResponse>();
  const done = service.readMany(client.requests, contextOf(new AbortController().signal), client.responses);
  const read = (number: bigint, log: string) =>
    ReadManyRequest.fromPartial({ number, action: { $case: 'read', value: { log } } });
  const seen = () =>
    client.received.splice(0).map(({ number, result }) => {
      if (result?.$case === 'response') return `${number}: ${result.value.nextOffset}`;
      return `${number}: ${result?.$case === 'end' ? fromStatus(result.value).code : ''}`;
    });

  await client.send(read(1n, 'a'), read(2n, 'b'), read(3n, 'missing'), read(4n, 'secret'));
  expect(seen().sort()).toEqual(['1: 1', '2: 1', '3: LOG_NOT_FOUND', '4: PERMISSION_DENIED']);
  await client.send({ number: 1n, action: { $case: 'more', value: 2 } });
  expect(seen()).toEqual(['1: 2', '1: 3']);
  await client.send({ number: 1n, action: { $case: 'cancel', value: true } });
  expect(ended).toEqual(['missing', 'a']);
  await client.send({ number: 2n, action: { $case: 'more', value: 1 } });
  expect(seen()).toEqual(['2: 2']);
  await client.send({ number: 2n, action: { $case: 'cancel', value: true } });
  client.end();
  await done;
});

it('remembers nothing of a read that has ended, and ends the others with the call', async () => {
  const isOpen = new Set<string>();
  const logs = {
    async *read({ log }: Call, _: ReadOptions, { signal }: Caller) {
      if (log !== 'open') return;
      isOpen.add(log);
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      isOpen.delete(log);
      yield* [];
    },
  };
  const client = stream<manyLogsV1.ReadManyRequest, manyLogsV1.ReadManyResponse>();
  const call = new AbortController();
  const done = serviceWith(logs).readMany(client.requests, contextOf(call.signal), client.responses);
  const read = (number: number, log: string) =>
    ReadManyRequest.fromPartial({ number: BigInt(number), action: { $case: 'read', value: { log } } });
  await client.send(read(0, 'open'), ...Array.from({ length: 10 }, (_, at) => read(at + 1, 'short')));
  expect([client.received.length, isOpen.size]).toEqual([10, 1]);
  // Where Node.js keeps the signals that depend on this one.
  const kept = Object.getOwnPropertySymbols(call.signal).find(({ description }) => description === 'kDependantSignals');
  const dependants = kept && (call.signal as unknown as Record<symbol, ReadonlySet<unknown> | undefined>)[kept];
  expect(dependants?.size ?? 0).toBe(0);
  call.abort();
  client.end();
  await done;
  expect(isOpen.size).toBe(0);
});

it('accepts no further requests while the client reads no responses', async () => {
  const appended: string[] = [];
  const append = async ({ log }: Call) => {
    appended.push(log);
    return appendedAt(0);
  };
  const service = serviceWith({ append });
  const client = stream<manyLogsV1.AppendManyRequest, manyLogsV1.AppendManyResponse>();
  let read = (): void => {};
  const responses = { write: () => new Promise<void>((resolve) => (read = resolve)) } as never;
  const done = service.appendMany(client.requests, contextOf(new AbortController().signal), responses);
  const request = (log: string) => AppendManyRequest.fromPartial({ action: { $case: 'append', value: { log } } });
  await client.send(request('a'));
  await client.send(request('b'), request('c'));
  expect(appended).toEqual(['a', 'b']);
  read();
  await client.send();
  expect(appended).toEqual(['a', 'b', 'c']);
  client.end();
  for (let rest = 2; rest > 0; rest -= 1) {
    read();
    await client.send();
  }
  await done;
});

it('makes the responses smaller while there are many reads', async () => {
  const sizes: number[] = [];
  async function* read(_: Call, { maxBytes }: ReadOptions, { signal }: Caller) {
    sizes.push(maxBytes!);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    yield* [];
  }
  const client = stream<manyLogsV1.ReadManyRequest, manyLogsV1.ReadManyResponse>();
  const call = new AbortController();
  const done = serviceWith({ read }).readMany(client.requests, contextOf(call.signal), client.responses);
  const value = { log: 'a', responseBytesMax: 256 * 1024 };
  const begin = (number: number) =>
    ReadManyRequest.fromPartial({ number: BigInt(number), action: { $case: 'read', value } });
  for (let number = 1; number <= 1024; number += 1) await client.send(begin(number));
  await expect.poll(() => sizes.length).toBe(1024);
  expect([sizes[0], sizes[1023]]).toEqual([256 * 1024, 64 * 1024]);
  call.abort();
  client.end();
  await done;
});

it('holds many reads to one quota, and keeps telling those that wait', async () => {
  const clock = new SimulatedClock();
  const slice = { bytes: Buffer.alloc(1_000_000), nextOffset: 1, endOffset: 1 };
  const read = vi.fn<Fake>(() => [slice]);
  const service = serviceWith({ read }, brokerWith({ clock, rateOf: () => 1_000_000 }));
  const client = stream<manyLogsV1.ReadManyRequest, manyLogsV1.ReadManyResponse>();
  const call = new AbortController();
  const context = { ...contextOf(call.signal), deadlineMs: Number.POSITIVE_INFINITY };
  const done = service.readMany(client.requests, context, client.responses);
  const value = { log: 'a', acceptsPauses: true, acceptsBlanks: true };
  for (let number = 1n; number <= 40n; number += 1n) {
    await client.send(ReadManyRequest.fromPartial({ number, action: { $case: 'read', value } }));
  }
  await expect.poll(() => read).toHaveBeenCalledTimes(40);
  for (let seconds = 0; seconds < 24; seconds += 0.5) {
    clock.advance(500);
    await client.send();
  }
  const responses = client.received.flatMap(({ number, result }) =>
    result?.$case === 'response' ? [{ number, ...result.value }] : [],
  );
  expect(responses.filter(({ batches }) => batches.length > 0)).toHaveLength(25);
  expect(responses.filter(({ number }) => number === 40n)).toMatchObject(Array(5).fill({ pauseMs: 5000 }));
  call.abort();
  client.end();
  await done;
});

it('begins many reads over several turns, and skips those that were cancelled meanwhile', async () => {
  const begun: string[] = [];
  const service = serviceWith({
    async *read({ log }: Call) {
      begun.push(log);
      yield* [];
    },
  });
  const client = stream<manyLogsV1.ReadManyRequest, manyLogsV1.ReadManyResponse>();
  const done = service.readMany(client.requests, contextOf(new AbortController().signal), client.responses);
  const logs = Array.from({ length: 500 }, (_, at) => `log-${at}`);
  const messages = logs.map((log, at) =>
    ReadManyRequest.fromPartial({ number: BigInt(at), action: { $case: 'read', value: { log } } }),
  );
  messages.push({ number: 499n, action: { $case: 'cancel', value: true } });
  await client.send({ number: 0n, action: { $case: 'bundle', value: { messages } } });
  expect(begun.length).toBeLessThan(100);
  client.end();
  await done;
  expect(begun).toEqual(logs.slice(0, 499));
});
