import { scheduleTargetOf } from '@commitlog/api';
import type { Commitlog, CutEnd, LogDescription } from '@commitlog/client';
import type { BackedUpGroup } from '../backup-contents.js';
import { backedUpGroup, groupsOf } from './group-cursors.js';

/** What a run copies: the logs and groups that its client may see. */
export interface ClusterState {
  /** Absent if the cluster takes no cuts yet. The cursors were then read before the logs. */
  readonly cutId?: string;
  /** `default` first. */
  readonly logs: readonly LogDescription[];
  /** By the id of the log. The run asks for the other ends itself, so they are later. */
  readonly ends: ReadonlyMap<string, CutEnd>;
  readonly partitioned: readonly LogDescription[];
  readonly groups: readonly BackedUpGroup[];
  /** Whether the cluster has logs or groups that the client may not see. */
  readonly hidden: { readonly logs: boolean; readonly groups: boolean };
}

/** @param only the name of a log or a partitioned log. Default: all logs, and the groups */
export async function stateOf(client: Commitlog, only: string | undefined, signal: AbortSignal): Promise<ClusterState> {
  const cut = await client.logs.takeCut({ name: only, signal });
  const { logs, partitioned, ...state } =
    cut === undefined
      ? await stateWithoutCut(client, only)
      : { ...cut, cutId: cut.id, groups: cut.groups.map(backedUpGroup) };
  const isWanted = (name: string | undefined): boolean => only === undefined || name === only;
  return {
    ...state,
    logs: logs.filter(({ name, partition }) => [name, partition?.name, scheduleTargetOf(name)].some(isWanted)),
    partitioned: partitioned.filter(({ name }) => isWanted(name)),
    hidden: only === undefined ? state.hidden : { logs: false, groups: false },
  };
}

/** Reads the groups before the logs, so that the backup has all that they have processed. */
async function stateWithoutCut(client: Commitlog, only: string | undefined): Promise<ClusterState> {
  const groups = only === undefined ? await groupsOf(client) : [];
  return {
    groups,
    logs: await logsOf(client),
    ends: new Map(),
    partitioned: await Array.fromAsync(client.logs.list({ partitioned: true })),
    hidden: { logs: await client.logs.hasHidden(), groups: await client.groups.hasHidden() },
  };
}

/** `default` first. */
export async function logsOf(client: Commitlog): Promise<readonly LogDescription[]> {
  // By id, because a log that is renamed between two pages of the list is on both.
  const found = new Map<string, LogDescription>();
  // Forks need the first records of other logs, also of deleted ones.
  for await (const log of client.logs.list({ forkSources: true })) found.set(log.id, log);
  return [...found.values()].sort((one, other) => Number(other.name === 'default') - Number(one.name === 'default'));
}
