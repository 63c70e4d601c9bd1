import type { LogPosition } from '@commitlog/log';
import type { Configuration, RaftStorage, SnapshotMeta } from '@commitlog/raft';
import { type DerivedState, encodeState, stateFrom } from '../state/derived-state.js';
import type { LogState } from '../state/log-state.js';

/**
 * Added to the term when a log continues in a new group. Clients of the old group ignore lower
 * terms than they have seen, and there may have been more elections.
 */
export const laterTerms = 1000;

/**
 * Begins an empty log after `start`, as a member that has received a snapshot does. Every member of
 * a new group must begin at the same point.
 */
export async function beginAfter(
  storage: Pick<RaftStorage, 'write'> & { readonly state: LogState },
  start: LogPosition,
  configuration: Configuration,
  state: DerivedState = stateFrom(start),
): Promise<void> {
  const data = encodeState(state);
  await installBeginning(storage, start, configuration, data);
  storage.state.restore(data);
}

/** The part of {@link beginAfter} that changes the disk. */
export async function installBeginning(
  storage: Pick<RaftStorage, 'write'>,
  { index, term }: LogPosition,
  configuration: Configuration,
  data: Uint8Array,
): Promise<void> {
  const meta: SnapshotMeta = {
    id: `beginning.${index}.${term}`,
    index,
    term,
    configuration,
    configurationIndex: index,
  };
  await storage.write([
    { kind: 'stage-chunk', snapshot: meta, offset: 0, data },
    { kind: 'persist', install: meta, hardState: { term, vote: null, commit: index }, entries: [], repairs: [] },
  ]);
}
