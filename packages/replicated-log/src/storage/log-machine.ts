import { type Entry, type Index, RaftError, type StateMachine } from '@commitlog/raft';
import { bufferOf } from '@commitlog/runtime';
import type { LogStorage } from './log-storage.js';

/**
 * The state machine of a group whose users read its log directly. Batches need not be applied,
 * because readers find them in the log. Only the derived state is applied, which the storage has in
 * `state`. A snapshot belongs to the log's logical start. It contains the present derived state and
 * no records.
 *
 * @param onApplied called with the applied entries; with none after a snapshot was restored
 */
export function logMachine(
  { state }: Pick<LogStorage, 'state'>,
  onApplied: (entries: readonly Entry[]) => void = () => {},
): StateMachine {
  return {
    apply: (entries: readonly Entry[]): void => {
      for (const { data } of entries) state.apply(bufferOf(data));
      onApplied(entries);
    },
    snapshot: () => {
      const { index } = state.start;
      if (index > 0) return { index, data: state.encode() };
      throw new RaftError('ERR_RAFT_NOTHING_APPLIED', 'the log has no snapshot, because nothing was trimmed');
    },
    restore: (snapshot: Uint8Array): void => {
      state.restore(snapshot);
      onApplied([]);
    },
    resume: (): Index => state.applied.index,
  };
}
