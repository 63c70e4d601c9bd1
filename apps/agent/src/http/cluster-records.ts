import { ApiError } from '@commitlog/api';
import type { Broker } from '@commitlog/broker';
import { contentTypeOf } from '@commitlog/broker';
import { type RecordStore, StreamError } from '@commitlog/http';
import { isTombstone, records } from '@commitlog/record';
import { type Clock, defaultContentType } from '@commitlog/runtime';
import { httpCaller } from '../security/http-access.js';
import { requestMsMax } from './cluster-streams.js';
import { streamErrorOf } from './stream-errors.js';

/** The logs of the cluster with their keys, for the HTTP gateway. */
export function clusterRecords(broker: Pick<Broker, 'session'>, clock: Clock): RecordStore {
  return {
    async *follow(name, start, caller) {
      try {
        yield* broker.session(httpCaller(caller, Number.POSITIVE_INFINITY)).follow(name, start);
      } catch (error) {
        throw streamErrorOf(error);
      }
    },

    async findValue(name, key, caller) {
      const session = broker.session(httpCaller(caller, clock.wallMs() + requestMsMax));
      try {
        const found = await session.findKey(name, key);
        const [record] = found ? records(found.batch) : [];
        if (found === undefined || record === undefined || isTombstone(record)) return undefined;
        const entry = await session.names.entryOf(found.log);
        const contentType = entry ? contentTypeOf(entry.log) : defaultContentType;
        return { log: found.log, offset: record.offset, contentType, value: record.value };
      } catch (error) {
        const isExhausted = error instanceof ApiError && error.metadata.problem === 'budget';
        throw isExhausted ? new StreamError('too-large', error.message) : streamErrorOf(error);
      }
    },
  };
}
