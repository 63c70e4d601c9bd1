import { ApiError } from '@commitlog/api';
import { Inspection, type Inspector } from '../../src/recovery/inspection.js';
import type { LogRecoveryComponents } from '../../src/recovery/log-recovery.js';
import type { LogNodes } from '../replicas/log-nodes.js';

const unanswered = (): Promise<never> => Promise.reject(new ApiError('UNAVAILABLE', 'no connection'));

/** What a node needs to ask these nodes about their replicas. */
export function inspecting({ system, running }: LogNodes): LogRecoveryComponents {
  const { store, clock, random } = system;
  const inspectorOf = (node: string): Inspector => {
    const { replicas } = running.get(node) ?? {};
    if (replicas === undefined) return { getChecksums: unanswered, getMember: unanswered, checkArchive: unanswered };
    return new Inspection({ store, replicas, clock });
  };
  return {
    ...{ store, clock, random, inspectorOf },
    cursorsAhead: async () => [],
    abortTransactions: async () => [],
    liveness: { mayAnswer: (node) => running.has(node) },
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    signal: new AbortController().signal,
  };
}
