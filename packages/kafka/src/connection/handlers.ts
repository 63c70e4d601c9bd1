import type { WireRequests, WireResponses } from '../generated/types.js';
import type { ApiName } from '../messages/frames.js';
import type { DecompressionQuota } from '../records/from-kafka.js';

/** The connection answers the other requests itself. */
export type HandlerName = Exclude<ApiName, 'ApiVersions' | 'SaslHandshake' | 'SaslAuthenticate'>;

/** Fields that newer versions replace with a list. Handlers use the list in all versions. */
interface Replaced {
  FindCoordinator: { request: 'key'; response: 'errorCode' | 'errorMessage' | 'nodeId' | 'host' | 'port' };
  OffsetFetch: { request: 'groupId' | 'topics'; response: 'topics' | 'errorCode' };
  LeaveGroup: { request: 'memberId'; response: never };
  DeleteTopics: { request: 'topicNames'; response: never };
}

/**
 * A request of any version. Fields that its version lacks have their defaults. A 64-bit integer
 * beyond ±(2^53 − 1) is rounded. A topic id has 32 hexadecimal digits.
 */
export type RequestOf<Name extends HandlerName> = Name extends keyof Replaced
  ? Omit<WireRequests[Name], Replaced[Name]['request']>
  : WireRequests[Name];

/** A response of any version. All fields are optional. Its bytes must not change afterwards. */
export type ResponseOf<Name extends HandlerName> = Name extends keyof Replaced
  ? Omit<WireResponses[Name], Replaced[Name]['response']>
  : WireResponses[Name];

/** The values of `keyType` in FindCoordinator that reach its handler. */
export const keyTypes = { group: 0, transaction: 1 } as const;

export interface RequestContext {
  readonly version: number;
  /** Chosen by the client, and possibly empty. */
  readonly clientId: string;
  /** The library that ApiVersions has named on this connection (KIP-511), if any. */
  readonly softwareName?: string | undefined;
  /** Aborts when the connection closes. All its requests share it, so remove your listeners. */
  readonly signal: AbortSignal;
  /** To pass to `fromKafkaBatch`. */
  readonly quota: DecompressionQuota;
  /** The bytes that the limits leave for an answer now, possibly 0. Use it to size a Fetch. */
  readonly answerBytesMax: () => number;
  /**
   * Counts the request against the limits until `work` settles, even after its answer. Call it
   * before the handler returns, if work goes on after a timeout. Every connection provides it.
   */
  readonly countUntil?: (work: Promise<unknown>) => void;
  /**
   * Starts no further request until `end` settles, as Kafka does for a client over its quota.
   * Meanwhile the next request reserves no memory. Every connection provides it.
   */
  readonly muteUntil?: (end: Promise<unknown>) => void;
}

/** Reports errors by codes in its response. If it throws, the connection closes. */
export type Handler<Name extends HandlerName> = (
  request: RequestOf<Name>,
  context: RequestContext,
) => ResponseOf<Name> | Promise<ResponseOf<Name>>;

/**
 * ApiVersions lists the requests that have a handler. Without one for EndTxn, the connection
 * refuses transactional ids.
 */
export type Handlers = { readonly [Name in HandlerName]?: Handler<Name> };
