import { type CallContext, fromStatus, logV1 } from '@commitlog/api';
import { brokerWith, caller, readAll } from '@commitlog/broker/test/test-broker.js';
import { MemoryCatalog } from '@commitlog/catalog/test/records/memory-catalog.js';
import { encodeBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { answerAppend } from '../../src/grpc/log-messages.js';

/** The dead-letter log of `orders`, which another node stores. */
async function withLetters() {
  const catalog = new MemoryCatalog(['n2']);
  const { id: logId, name: log } = await catalog.openDeadLetters((await catalog.create('orders', {})).id);
  await catalog.activate(logId);
  const logs = { catalog, replicas: { replicaOf: async () => undefined } };
  return { catalog, logs, call: { log, logId } };
}

it('a letter that was passed on does not reach a log that has taken the name meanwhile', async () => {
  const { catalog, logs, call } = await withLetters();
  const sent: Uint8Array[] = [];
  const stream = {
    write: ({ action }: { action: { value: logV1.AppendRequest } }) =>
      sent.push(logV1.AppendRequest.encode(action.value).finish()),
    [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }),
  };
  const forwarding = { openStream: () => ({ channel: { client: () => ({ appendMany: () => stream }) } }) };
  const first = brokerWith({ logs, forwarding });
  void first.session(caller).append(call, encodeBatch([{ value: Buffer.from('tea') }]));
  await expect.poll(() => sent.length).toBe(1);
  await catalog.delete(call.log);
  await catalog.create(call.log, {});

  const context = { ...caller, timesForwarded: 1 } as CallContext;
  const session = brokerWith({ logs }).session(context);
  const { result } = await answerAppend(session, logV1.AppendRequest.decode(sent[0]!), context, () => undefined);
  expect(result?.$case === 'error' && fromStatus(result.value).message).toContain('it was created again');
});

it.each([0, 1])('the denial of a source holds for a read that was passed on %i times', async (timesForwarded) => {
  const { logs, call } = await withLetters();
  const isDenied = ({ subject }: { subject: string }, action: string, log: string) =>
    `${subject} ${action} ${log}` === 'ann consume orders';
  const security = { authorizer: { isDenied, isAllowed: () => false } };
  const read = () => [{ batches: Buffer.alloc(0), nextOffset: 0n }];
  const forwarding = { open: () => ({ channel: { client: () => ({ read }) }, settings: {}, release() {} }) };
  const broker = brokerWith({ logs, security, forwarding });
  const readAs = (subject: string) => {
    const session = broker.session({ ...caller, principal: { kind: 'client', subject }, timesForwarded });
    return readAll(session.read(call, { from: 'start' }));
  };
  await expect(readAs('ann')).rejects.toMatchObject({ code: 'PERMISSION_DENIED', metadata: { log: 'orders.dead' } });
  await readAs('bob');
});
