import { ApiError, requireLogName } from '@commitlog/api';
import type { ServedLog } from '@commitlog/replicated-log';
import { ClientMemory } from './append/memory.js';
import type { Call, Caller } from './calls/call.js';
import { confirmedBounds, readReplica } from './reads/replica-reads.js';
import type { StallWatch } from './reads/stall-watch.js';
import { appendToReplica, batchOf, openOnReplica, ownerOf } from './requests/replica-appends.js';
import type { LogLeaders } from './routing/log-leaders.js';
import type { Session } from './session.js';

/** The part of a session that appends and reads. */
export type RecordSession = Pick<
  Session,
  'append' | 'readyForAppends' | 'appendValue' | 'openProducer' | 'bounds' | 'read' | 'close'
>;

export interface LocalSessionComponents extends Pick<LogLeaders, 'successorOf'> {
  /** The log with this name, `undefined` if it does not exist. */
  readonly logOf: (name: string) => ServedLog | undefined;
  readonly stalls: StallWatch | undefined;
}

/**
 * A session for a program that opens its replicas itself. It has only the last step of each call:
 * no permissions, no catalog and no other nodes.
 */
export function localSession(caller: Caller, components: LocalSessionComponents): RecordSession {
  const { principal, signal } = caller;
  const replicaOf = (call: Call): ServedLog => {
    const log = requireLogName(call.log);
    const replica = components.logOf(log);
    if (replica !== undefined) return replica;
    throw new ApiError('LOG_NOT_FOUND', `there is no log "${log}"`, { metadata: { log } });
  };
  const memory = new ClientMemory();
  return {
    readyForAppends: () => memory.ready(),
    append: async (call, batch, { group, expectedOffset, registersProducer, isTransactional } = {}) => {
      const options = { subject: ownerOf(principal, group), expectedOffset, registersProducer, isTransactional };
      const appended = appendToReplica(replicaOf(call), batch, options, components);
      memory.add(batch.length);
      return await appended.finally(() => memory.add(-batch.length));
    },
    appendValue: async (call, value) => {
      const options = { subject: ownerOf(principal), signal };
      return (await appendToReplica(replicaOf(call), batchOf(value), options, components)).baseOffset;
    },
    openProducer: async (call, request) => await openOnReplica(replicaOf(call), request, caller),
    bounds: async (call) => await confirmedBounds(replicaOf(call)),
    read: (call, options) => readReplica(replicaOf(call), options, { signal, stalls: components.stalls }),
    close() {},
  };
}
