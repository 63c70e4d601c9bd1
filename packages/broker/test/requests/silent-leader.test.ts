import { EventEmitter, on } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ApiError } from '@commitlog/api';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { encodeBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { brokerWith, caller, livenessWith, readAll, TurningClock } from '../test-broker.js';

const appended = { $case: 'appended', value: { baseOffset: 0n, term: 1n, appendTimeMs: 0n, isDuplicate: false } };
const record = { value: Buffer.from('v'), offset: 0n, term: 0n, type: 0 };

/** A request that another node has got. */
interface Sent {
  readonly node: string;
  readonly answer: () => void;
}

/** The node n1, in virtual time. n2 leads at first. The test decides when other nodes answer. */
async function setUp({ isStoring = true, isStopping = false } = {}) {
  const clock = new TurningClock();
  const catalog = new MemoryCatalog(isStoring ? ['n1', 'n2', 'n3'] : ['n2', 'n3', 'n4']);
  const { id } = await catalog.create('orders', {});
  await catalog.activate(id);
  const member = { self: 'n1@disk', leader: 'n2@disk' as string | null, appliedIndex: 1 };
  const silent = new Set<string>();
  const sent: Sent[] = [];
  const forwarding = {
    open: (node: string) => {
      const unary = () => new Promise((resolve) => sent.push({ node, answer: () => resolve({}) }));
      const stream = (response: object) => () => {
        const responses = new EventEmitter();
        return {
          write: async ({ number }: { readonly number: unknown }) => {
            sent.push({ node, answer: () => responses.emit('response', { number, ...response }) });
          },
          async *[Symbol.asyncIterator]() {
            for await (const [each] of on(responses, 'response')) yield each;
          },
        };
      };
      const client = {
        produce: unary,
        async *read() {
          yield await unary();
        },
        appendMany: stream({ result: appended }),
        append: stream({ outcome: { $case: 'result', value: { outcome: 'appended' } } }),
      };
      return { channel: { client: () => client }, release() {}, isOutdated: () => false };
    },
    openStream: (node: string) => forwarding.open(node),
  };
  const replica = { metadata: '', member, append: async () => ({}) };
  const session = brokerWith({
    ...{ forwarding, clock, isStopping: () => isStopping },
    logs: { catalog, replicas: { replicaOf: async () => (isStoring ? replica : undefined) } },
    liveness: livenessWith((node) => silent.has(node)),
  }).session(caller);
  /** The outcomes of the calls, in the order in which they ended. */
  const outcomes: string[] = [];
  const pass = async (ms: number): Promise<void> => {
    await nextTurn();
    for (let passedMs = 0; passedMs < ms; passedMs += 50) {
      clock.advance(50);
      await nextTurn();
    }
  };
  const begin = async (call: Promise<unknown>): Promise<void> => {
    void call.then(
      () => outcomes.push('ok'),
      ({ code }: ApiError) => outcomes.push(code),
    );
    await pass(0);
  };
  const append = (producerId = 1) => {
    const batch = encodeBatch([record], { producerId });
    return begin(session.append({ log: 'orders' }, batch));
  };
  const post = () =>
    begin(session.streams.append('orders', { records: [record], contentType: 'application/octet-stream' }));
  return { member, silent, sent, outcomes, pass, begin, append, post, session };
}

it.each(['n1', 'n3'])('a stream continues when %s has replaced a silent leader', async (next) => {
  const { member, silent, sent, outcomes, pass, append } = await setUp();
  await append();
  silent.add('n2');
  member.leader = null;
  await append();
  await pass(500);
  expect(outcomes).toEqual([]);
  member.leader = `${next}@disk`;
  await pass(50);
  sent[1]?.answer();
  await pass(0);
  expect(outcomes).toEqual(['OUTCOME_UNKNOWN', 'ok']);
  expect(sent.map(({ node }) => node)).toEqual(next === 'n1' ? ['n2'] : ['n2', 'n3']);
});

it('a stream through a node without a replica continues on another node', async () => {
  const { silent, sent, outcomes, pass, append } = await setUp({ isStoring: false });
  await append();
  silent.add(sent[0]!.node);
  await append();
  await pass(50);
  sent[1]!.answer();
  await pass(0);
  expect(outcomes).toEqual(['OUTCOME_UNKNOWN', 'ok']);
  expect(sent[1]!.node).not.toBe(sent[0]!.node);
});

it('waits for a former leader that is not silent', async () => {
  const { member, sent, outcomes, pass, append } = await setUp();
  await append();
  member.leader = 'n3@disk';
  await pass(3000);
  sent[0]!.answer();
  await pass(0);
  expect(outcomes).toEqual(['ok']);
});

// A leader that was only paused could add such a record behind later ones.
it('does not give up records without a producer, and lets no later one overtake them', async () => {
  const { member, silent, sent, outcomes, pass, append, begin, session } = await setUp();
  await append(0);
  await begin(session.appendValue({ log: 'orders' }, record.value));
  silent.add('n2');
  member.leader = 'n3@disk';
  await append(0);
  await pass(3000);
  expect([outcomes, sent.map(({ node }) => node)]).toEqual([[], ['n2', 'n2']]);
});

it('a node without a replica waits as long as no other node can take the append', async () => {
  const { silent, sent, outcomes, pass, append } = await setUp({ isStoring: false });
  await append();
  for (const node of ['n2', 'n3', 'n4']) silent.add(node);
  await pass(3000);
  sent[0]!.answer();
  await pass(0);
  expect(outcomes).toEqual(['ok']);
});

it.each([true, false])('repeats an HTTP request on another node; stores the log: %s', async (isStoring) => {
  const { member, silent, sent, outcomes, pass, post } = await setUp({ isStoring });
  await post();
  silent.add(sent[0]!.node);
  member.leader = 'n3@disk';
  await pass(100);
  expect(new Set(sent.map(({ node }) => node)).size).toBe(2);
  sent[1]!.answer();
  await pass(0);
  expect(outcomes).toEqual(['ok']);
});

it('a node that does not store the log passes new calls on to nodes that are not silent', async () => {
  const { silent, sent, begin, session } = await setUp({ isStoring: false });
  silent.add('n2');
  for (let call = 0; call < 3; call += 1) await begin(readAll(session.read({ log: 'orders' }, { from: 'start' })));
  expect(new Set(sent.map(({ node }) => node))).toEqual(new Set(['n3', 'n4']));
});

it('a node that stops sends producers of any log to its leader, and passes other appends on', async () => {
  const { sent, append, session } = await setUp({ isStopping: true });
  const refused = session.append({ log: 'orders' }, encodeBatch([record], { producerId: 1 }));
  await expect(refused).rejects.toMatchObject({ code: 'NOT_LEADER', metadata: { leader_id: 'n2' } });
  await append(0);
  expect(sent).toMatchObject([{ node: 'n2' }]);
});
