/** The ways to change and list the schedule of a log. Each throws if it is refused. */

import { json, text } from 'node:stream/consumers';
import { logsV1, scheduleNameOf } from '@commitlog/api';
import { encodeBatch, nullHeader } from '@commitlog/record';
import { produceV9 } from '@platformatic/kafka/apis';
import { accepted, first, get, groupsOf, logOf, manyOf, requireAppended, requireNoError, type Target } from './ways.js';

/** Without `at` and `cron`, it cancels the entry. */
export interface Change {
  readonly id: string;
  readonly timing?: { readonly at: string } | { readonly cron: string };
  /** Only the protocols with record headers can send it. */
  readonly header?: string;
}

const value = '10000';

function headersOf({ timing, header }: Change) {
  const own = Object.entries<string>(timing ?? {}).map(([name, given]) => [`commitlog-${name}`, given] as const);
  return [...own, ...(header === undefined ? [] : [[header, 'note'] as const])];
}

/** It claims the permission for crons, as only a node may. */
function appendOf({ log }: Target, change: Change) {
  const headers = headersOf(change).map(([key, given]) => ({ key, value: Buffer.from(given) }));
  const content = change.timing
    ? { value: Buffer.from(value), headers }
    : { value: Buffer.alloc(0), headers: [{ key: nullHeader }] };
  return {
    log: scheduleNameOf(log),
    batch: encodeBatch([{ key: Buffer.from(change.id), ...content }]),
    mayChangeCrons: true,
  };
}

const queryOf = ({ id, timing }: Change) => `${new URLSearchParams({ id, ...timing })}`;

export const changes = {
  async Append(target, change) {
    const stream = logOf(target).append();
    await stream.write(appendOf(target, change));
    requireAppended(await first(stream));
  },
  async AppendMany(target, change) {
    const stream = manyOf(target).appendMany();
    await stream.write({ number: 1n, action: { $case: 'append', value: appendOf(target, change) } });
    requireAppended(await first(stream));
  },
  async transaction(target, change) {
    const { transactionalId } = await groupsOf(target).createTransactionalId({});
    await groupsOf(target).appendAtomically({
      transactionalId,
      number: 1n,
      attempt: 1,
      appends: [appendOf(target, change)],
    });
  },
  async 'Kafka Produce'({ cluster, agent, log }, change) {
    const { connection } = await cluster.kafka(agent);
    const headers = new Map(headersOf(change).map(([key, given]) => [Buffer.from(key), Buffer.from(given)]));
    const content = change.timing && { value: Buffer.from(value), headers };
    const message = { topic: scheduleNameOf(log), partition: 0, key: Buffer.from(change.id), ...content };
    const { responses } = await produceV9.api
      .async(connection, -1, 60_000, [message as never])
      .catch((error) => error.response);
    requireNoError(responses[0].partitionResponses[0]);
  },
  async HTTP({ cluster, agent, log, contentType }, change) {
    const [method, body] = change.timing ? ['PUT', value] : ['DELETE', ''];
    await text(
      await accepted(
        cluster.http(agent, method, `/schedules/${log}?${queryOf(change)}`, { 'content-type': contentType }, body),
      ),
    );
  },
  async console({ cluster, agent, log }, change) {
    const url = `/console/${change.timing ? '' : 'un'}schedule-log?log=${log}&value=${value}&${queryOf(change)}`;
    await text(await accepted(cluster.http(agent, 'POST', url)));
  },
} satisfies Record<string, (target: Target, change: Change) => Promise<void>>;

const idsIn = (page: unknown) => (page as { entries: { id: string }[] }).entries.map(({ id }) => id);

export const lists = {
  ListSchedules: async ({ cluster, agent, log: name }) =>
    idsIn(
      await cluster.client(agent.address, logsV1.LogsDefinition).listSchedules({ name, pageToken: '', pageSize: 0 }),
    ),
  HTTP: async (target) => idsIn(await json(await get(target, `/schedules/${target.log}`))),
  console: async (target) => idsIn(await json(await get(target, `/console/schedule?log=${target.log}`))),
} satisfies Record<string, (target: Target) => Promise<string[]>>;
