import { errorCodes, KafkaError } from '../errors.js';
import { apis } from '../generated/fields.js';
import type { WireRequests, WireResponses } from '../generated/types.js';
import { type ApiName, apiNames, type DecodedRequest, encodeResponse, unsupported } from '../messages/frames.js';
import { noTopicId } from '../messages/interpreter.js';
import { type Handler, type HandlerName, type Handlers, keyTypes, type RequestContext } from './handlers.js';

/** The outcome of a request. */
export interface Answer {
  /** The frame to send; empty if the client expects none. */
  readonly parts: readonly Uint8Array[];
  /** Closes the connection after the frame is sent. */
  readonly failure?: KafkaError | undefined;
}

const builtIn: readonly ApiName[] = ['ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'DescribeAcls'];

/** After this code, Java and librdkafka stop at once. */
const noTransactions = {
  errorCode: errorCodes.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  errorMessage: 'this server does not support transactions: remove transactional.id',
};
const noCoordinator = {
  errorCode: errorCodes.INVALID_REQUEST,
  errorMessage: 'only consumer groups and transactions have a coordinator',
};
/** Without this answer, MirrorMaker keeps logging errors. */
const noAcls = { errorCode: errorCodes.SECURITY_DISABLED, errorMessage: "this server does not use Kafka's ACLs" };

type Adapter<Name extends HandlerName> = (
  request: WireRequests[Name],
  context: RequestContext,
  handle: Handler<Name>,
  hasTransactions: boolean,
) => WireResponses[Name] | Promise<WireResponses[Name]>;

/** These refuse unsupported features, and give old versions the form of the newest. */
const adapters: { readonly [Name in HandlerName]?: Adapter<Name> } = {
  Produce(request, context, handle, hasTransactions) {
    // Older versions are listed only because kcat does not compress otherwise.
    if (context.version < 3) return refuseProduce(request, { errorCode: errorCodes.UNSUPPORTED_VERSION });
    if (request.transactionalId && !hasTransactions) return refuseProduce(request, noTransactions);
    if (Math.abs(request.acks) > 1) return refuseProduce(request, { errorCode: errorCodes.INVALID_REQUIRED_ACKS });
    return handle(request, context);
  },
  InitProducerId(request, context, handle, hasTransactions) {
    if (request.transactionalId && !hasTransactions) return { ...noTransactions, producerEpoch: -1 };
    return handle(request, context);
  },
  Metadata(request, context, handle) {
    const wantsAll = context.version === 0 && request.topics?.length === 0;
    return handle(wantsAll ? { ...request, topics: null } : request, context);
  },
  async FindCoordinator(request, context, handle, hasTransactions) {
    const { keyType } = request;
    const coordinatorKeys = context.version < 4 ? [request.key] : request.coordinatorKeys;
    const refusal = keyType === keyTypes.transaction ? noTransactions : noCoordinator;
    const response =
      keyType === keyTypes.group || (keyType === keyTypes.transaction && hasTransactions)
        ? await handle({ keyType, coordinatorKeys }, context)
        : { coordinators: coordinatorKeys.map((key) => ({ key, nodeId: -1, port: -1, ...refusal })) };
    return { ...response, ...response.coordinators?.[0] };
  },
  JoinGroup(request, context, handle) {
    return handle(
      context.version === 0 ? { ...request, rebalanceTimeoutMs: request.sessionTimeoutMs } : request,
      context,
    );
  },
  async LeaveGroup({ groupId, memberId, members }, context, handle) {
    if (context.version >= 3) return await handle({ groupId, members }, context);
    const response = await handle({ groupId, members: [{ memberId, groupInstanceId: null }] }, context);
    return { ...response, errorCode: response.errorCode || response.members?.[0]?.errorCode };
  },
  async OffsetFetch({ groupId, topics, groups, requireStable }, context, handle) {
    if (context.version >= 8) return await handle({ groups, requireStable }, context);
    const response = await handle(
      { groups: [{ groupId, memberId: null, memberEpoch: -1, topics }], requireStable },
      context,
    );
    const group = response.groups?.[0];
    const errorCode = group?.errorCode;
    if (context.version >= 2 || !errorCode) return { ...response, ...group };
    // Version 1 has error codes for partitions only.
    return {
      topics: topics?.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    };
  },
  DeleteTopics({ topics, topicNames, timeoutMs }, context, handle) {
    return handle(
      { topics: [...topics, ...topicNames.map((name) => ({ name, topicId: noTopicId }))], timeoutMs },
      context,
    );
  },
};

function refuseProduce(
  { topicData }: WireRequests['Produce'],
  error: { readonly errorCode: number },
): WireResponses['Produce'] {
  return {
    responses: topicData.map(({ name, partitionData }) => ({
      name,
      partitionResponses: partitionData.map(({ index }) => ({ index, ...error })),
    })),
  };
}

/** Calls the request's handler synchronously, so that handlers start in the order of requests. */
export async function dispatch(
  request: DecodedRequest<HandlerName>,
  context: RequestContext,
  handlers: Handlers,
): Promise<Answer> {
  const { name, body } = request;
  const handle = handlers[name]?.bind(handlers) as Handler<HandlerName> | undefined;
  if (handle === undefined) {
    if (name === 'DescribeAcls') return { parts: encodeResponse(request, noAcls) };
    throw unsupported(name);
  }
  const adapter = adapters[name] as Adapter<HandlerName> | undefined;
  const hasTransactions = handlers.EndTxn !== undefined;
  const response = await (adapter === undefined
    ? handle(body, context)
    : adapter(body, context, handle, hasTransactions));
  if (name === 'Produce' && body.acks === 0) return withoutAnswer(response as WireResponses['Produce']);
  return { parts: encodeResponse(request, response) };
}

/** As in Kafka, a producer with acks=0 learns of an error by losing its connection. */
function withoutAnswer({ responses = [] }: WireResponses['Produce']): Answer {
  const failed = responses.flatMap((topic) => topic.partitionResponses ?? []).find(({ errorCode }) => errorCode);
  const failure =
    failed &&
    new KafkaError('NETWORK_EXCEPTION', `an append with acks=0 failed with the error code ${failed.errorCode}`);
  return { parts: [], failure };
}

/** A client with a newer version gets the list in version 0, and asks again (KIP-511). */
export function answerApiVersions(request: DecodedRequest<'ApiVersions'>, handlers: Handlers): Answer {
  const apiKeys = [...apiNames]
    .filter(([, name]) => builtIn.includes(name) || handlers[name as HandlerName] !== undefined)
    .map(([apiKey, name]) => ({ apiKey, minVersion: apis[name].versions[0], maxVersion: apis[name].versions[1] }));
  if (request.version <= apis.ApiVersions.versions[1]) return { parts: encodeResponse(request, { apiKeys }) };
  return { parts: encodeResponse({ ...request, version: 0 }, { errorCode: errorCodes.UNSUPPORTED_VERSION, apiKeys }) };
}
