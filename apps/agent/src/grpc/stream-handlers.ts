import { ApiError, type ApiErrorCode, type Handlers, type logsV1, requireInteger } from '@commitlog/api';
import type { Broker, Session } from '@commitlog/broker';
import { StreamError, type StreamErrorCode } from '@commitlog/http';
import { requireSame, wantedStream } from '../http/new-stream.js';
import { described } from './log-descriptions.js';
import { ttlSecondsOf } from './settings-messages.js';

type StreamHandlers = Pick<Handlers<typeof logsV1.LogsDefinition>, 'closeLog' | 'forkLog'>;

const codes: Partial<Readonly<Record<StreamErrorCode, ApiErrorCode>>> = {
  exists: 'LOG_EXISTS',
  'source-deleted': 'LOG_NOT_FOUND',
  'source-not-found': 'LOG_NOT_FOUND',
  trimmed: 'OFFSET_OUT_OF_RANGE',
  unavailable: 'UNAVAILABLE',
};

/** Closes and forks logs, by the same rules as the HTTP gateway. */
export function streamHandlers({ broker }: { readonly broker: Pick<Broker, 'session'> }): StreamHandlers {
  return {
    async closeLog({ log, logId }, context) {
      const session = broker.session(context);
      const name = session.permissions.require('produce', log);
      await refusePartitioned(name, 'close', session);
      const result = await session.streams.append(name, { close: true, logId });
      if ('end' in result) return { endOffset: BigInt(result.end) };
      throw new ApiError('INTERNAL', `expected the end of the closed log, got the outcome ${result.outcome}`);
    },

    async forkLog({ log, source, beforeOffset, ttlMs }, context) {
      const session = broker.session(context);
      const name = session.permissions.require('admin', log);
      const offset = beforeOffset === undefined ? {} : { offset: requireInteger('before_offset', beforeOffset) };
      const given = {
        fork: { source: session.permissions.require('consume', source), ...offset },
        ...(ttlMs !== undefined && { ttlSeconds: ttlSecondsOf(ttlMs) }),
      };
      await refusePartitioned(given.fork.source, 'fork', session);
      try {
        const { stream } = await wantedStream(given, session);
        const created = await session.streams.create(name, stream, {}, (found) => requireSame(found, stream, given));
        return { log: described(created.log), existed: !created.isNew };
      } catch (cause) {
        if (!(cause instanceof StreamError)) throw cause;
        throw new ApiError(codes[cause.code] ?? 'INVALID_REQUEST', cause.message, { cause });
      }
    },
  };
}

/** @throws ApiError `INVALID_REQUEST` */
async function refusePartitioned(name: string, verb: string, { streams }: Session): Promise<void> {
  const log = await streams.findPartitioned(name, { isCurrent: true });
  if (log === undefined) return;
  const message = `each partition of "${name}" has its own offsets: ${verb} one of ${name}/0 to ${name}/${log.count - 1}`;
  throw new ApiError('INVALID_REQUEST', message, { metadata: { field: 'log' } });
}
