/** The ways into a node. Each does the same in its own protocol, and throws if it is refused. */

import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import type { ApiErrorCode } from '@commitlog/api';
import { ApiError, fromStatus, groupsV1, logV1, manyLogsV1 } from '@commitlog/api';
import { TestMember } from '@commitlog/groups/test/member.js';
import { errorCodes } from '@commitlog/kafka';
import { encodeBatch, recordsFrom } from '@commitlog/record';
import type { Agent } from '../../src/index.js';
import type { SecureCluster } from './secure-cluster.js';

export interface Target {
  readonly cluster: SecureCluster;
  readonly agent: Agent;
  readonly log: string;
  readonly logId: string;
  readonly contentType: string;
  readonly acceptsGaps?: boolean;
}

export class HttpError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

export async function accepted(pending: Promise<IncomingMessage>) {
  const response = await pending;
  if (response.statusCode! >= 300) throw new HttpError(response.statusCode!, await text(response));
  return response;
}

export const logOf = ({ cluster, agent }: Target) => cluster.client(agent.address, logV1.LogDefinition);
export const manyOf = ({ cluster, agent }: Target) => cluster.client(agent.address, manyLogsV1.ManyLogsDefinition);
export const groupsOf = ({ cluster, agent }: Target) => cluster.client(agent.address, groupsV1.GroupsDefinition);
export const get = ({ cluster, agent }: Target, url: string) => accepted(cluster.http(agent, 'GET', url));
const batchOf = (value: string) => encodeBatch([{ key: Buffer.from(value), value: Buffer.from(value) }]);
const recordOf = (value: string) => logV1.Record.fromPartial({ value: Buffer.from(value) });
const readOf = ({ log, acceptsGaps }: Target) =>
  logV1.ReadRequest.fromPartial({ log, acceptsGaps, consistency: logV1.Consistency.LINEARIZABLE });
const valuesOf = ({ batches }: logV1.ReadResponse) =>
  Array.from(recordsFrom(Buffer.from(batches), 0), ({ value }) => String(value));

/** Values are numbers of five digits, which every content type can carry. */
const valuesIn = (body: string): string[] =>
  body
    .match(/\b\d+\b/g)
    ?.join('')
    .match(/\d{5}/g) ?? [];

export async function first<T>(responses: AsyncIterable<T>) {
  for await (const response of responses) return response;
  throw new Error('the stream has ended without a response');
}

export function requireAppended({ result }: Pick<manyLogsV1.AppendManyResponse, 'result'>) {
  if (result!.$case === 'error') throw fromStatus(result!.value);
}

const topicOf = (log: string) => log.replace('/0', '');
const codeOfKafka: Record<number, ApiErrorCode> = {
  [errorCodes.INVALID_RECORD]: 'INVALID_REQUEST',
  [errorCodes.NOT_LEADER_OR_FOLLOWER]: 'NO_LEADER',
  [errorCodes.OFFSET_OUT_OF_RANGE]: 'OFFSET_OUT_OF_RANGE',
  [errorCodes.POLICY_VIOLATION]: 'LOG_CLOSED',
  [errorCodes.TOPIC_AUTHORIZATION_FAILED]: 'PERMISSION_DENIED',
  [errorCodes.UNKNOWN_TOPIC_OR_PARTITION]: 'LOG_NOT_FOUND',
};

export function requireNoError({ errorCode }: { readonly errorCode: number }) {
  if (errorCode !== 0) throw new ApiError(codeOfKafka[errorCode] ?? 'UNKNOWN', `Kafka's error ${errorCode}`);
}

const members = new Map<string, TestMember>();

/** The only member of the log's own group, and the epoch in which it has the log. */
async function ownerOf(target: Target) {
  const { log, logId } = target;
  const group = `of-${log.replace('/', '-')}`;
  const ask = async (one: groupsV1.GroupMember) => (await groupsOf(target).sync({ members: [one] })).members[0]!;
  const member = members.get(log) ?? new TestMember('only', { ask, pause }, { group, logs: [log], acceptsGaps: true });
  members.set(log, member);
  const { error } = await member.sync({ ask, pause });
  if (error !== undefined) throw fromStatus(error);
  return { group, logId, memberId: member.id, epoch: member.held.get(log)?.epoch ?? 0 };
}

export const appends = {
  Produce: (target, value) => logOf(target).produce({ log: target.log, record: recordOf(value) }),
  async ProduceStream(target, value) {
    const stream = logOf(target).produceStream();
    await stream.write({ log: target.log, record: recordOf(value) });
    await first(stream);
  },
  async Append(target, value) {
    const stream = logOf(target).append();
    await stream.write({ log: target.log, batch: batchOf(value) });
    requireAppended(await first(stream));
  },
  async AppendMany(target, value) {
    const stream = manyOf(target).appendMany();
    await stream.write({ number: 1n, action: { $case: 'append', value: { log: target.log, batch: batchOf(value) } } });
    requireAppended(await first(stream));
  },
  async POST({ cluster, agent, log, contentType }, value) {
    const headers = { 'content-type': contentType, 'record-key': value };
    await text(await accepted(cluster.http(agent, 'POST', `/streams/${log}`, headers, value)));
  },
  async 'console form'({ cluster, agent, log }, value) {
    await text(
      await accepted(cluster.http(agent, 'POST', `/console/append-log?log=${log}&key=${value}&value=${value}`)),
    );
  },
  async 'Kafka Produce'({ cluster, agent, log }, value) {
    requireNoError(await (await cluster.kafka(agent)).produce(topicOf(log), 0, [value], undefined, value));
  },
  async 'dead letters'(target, value) {
    const owner = await ownerOf(target);
    try {
      await groupsOf(target).appendDeadLetters({ ...owner, batch: batchOf(value), furtherOffsets: [] });
    } catch (error) {
      // On a busy machine, the member may get the log late, or lose its lease.
      const isFenced = error instanceof ApiError && error.code === 'PRODUCER_FENCED';
      const isLate = isFenced && (await target.agent.node.logs.catalog.find(target.log, { isCurrent: true }));
      throw isLate ? new ApiError('NO_LEADER', 'the member does not have the log yet') : error;
    }
  },
} satisfies Record<string, (target: Target, value: string) => Promise<unknown>>;

/** Each reads from the start. Those that read one record at a time stop after `count` records. */
export const reads = {
  async Read(target) {
    const values = [];
    for await (const response of logOf(target).read(readOf(target))) values.push(...valuesOf(response));
    return values;
  },
  async ReadMany(target) {
    const stream = manyOf(target).readMany();
    await stream.write({ number: 1n, action: { $case: 'read', value: readOf(target) } });
    await stream.write({ number: 1n, action: { $case: 'more', value: 1000 } });
    const values = [];
    for await (const { result } of stream) {
      if (result!.$case === 'response') values.push(...valuesOf(result!.value));
      else if (result!.$case === 'bundle') throw new Error('expected no bundle');
      else if (result!.value.code === 0) break;
      else throw fromStatus(result!.value);
    }
    return values;
  },
  async Consume(target, count) {
    const values: string[] = [];
    do {
      const { record } = await logOf(target).consume({ log: target.log, offset: BigInt(values.length) });
      values.push(String(record!.value));
    } while (values.length < count);
    return values;
  },
  async ConsumeStream(target, count) {
    const values = [];
    // At the end of an empty log, it would wait without a response.
    for await (const { record } of logOf(target).consumeStream({ log: target.log, offset: count === 0 ? 1n : 0n })) {
      if (values.push(String(record!.value)) === count) break;
    }
    return values;
  },
  GET: async (target) => valuesIn(await text(await get(target, `/streams/${target.log}`))),
  async events(target) {
    const response = await get(target, `/streams/${target.log}?offset=-1&live=sse`);
    let body = '';
    for await (const part of response) {
      body += part;
      if (/upToDate|streamClosed/.test(body)) break;
    }
    const encoding = response.headers['stream-sse-data-encoding'] === 'base64' ? 'base64' : 'utf8';
    const events = [...body.matchAll(/event: ?data\n((?:data:.*\n)+)/g)];
    return events.flatMap(([, data]) => valuesIn(String(Buffer.from(data!.replaceAll('data:', ''), encoding))));
  },
  async 'events with keys'(target) {
    let body = '';
    for await (const part of await get(target, `/events/${target.log}`)) {
      body += part;
      if (body.includes('event: ready')) break;
    }
    return [...body.matchAll(/"value":"(\d+)"/g)].map(([, value]) => value!);
  },
  async 'Kafka Fetch'({ cluster, agent, log }, count) {
    const wire = await cluster.kafka(agent);
    const values: string[] = [];
    for (;;) {
      const answer = (await wire.fetch(topicOf(log), [values.length], { waitMs: 10 }))[0]!;
      requireNoError(answer);
      if (values.push(...answer.values) >= count) return values;
    }
  },
  async console(target) {
    const { records } = JSON.parse(await text(await get(target, `/console/records?log=${target.log}&offset=start`)));
    return records.map(({ value }: { value: { text: string } }) => value.text);
  },
} satisfies Record<string, (target: Target, count: number) => Promise<string[]>>;

/** Where a consumer group begins to read the log, and where it sees its end. */
export async function positionsOf(target: Target) {
  const { group } = await ownerOf(target);
  const { logs } = await groupsOf(target).describeGroup({ group, after: '', limit: 0 });
  return logs.flatMap(({ cursor, endOffset }) => [Number(cursor), Number(endOffset)]);
}
