import type { Handlers, logsV1, Principal } from '@commitlog/api';
import { type Clock, Pace, sleep } from '@commitlog/runtime';
import type { Cut, Cuts } from '../cuts/cuts.js';
import { described, describedPartitioned } from './log-descriptions.js';

export interface CutHandlersComponents {
  readonly cuts: Pick<Cuts, 'serve' | 'keep'>;
  readonly clock: Clock;
}

/** Number of logs in one response. */
const pageLogs = 100;
/** Number of groups without a pause. The description of one may look at all logs. */
const groupsPerTurn = 10;

/** The calls of `log.v1.Logs` with which a backup takes a cut. */
export function cutHandlers({
  cuts,
  clock,
}: CutHandlersComponents): Pick<Handlers<typeof logsV1.LogsDefinition>, 'takeCut' | 'keepCut'> {
  return {
    takeCut: ({ name }, context, responses) =>
      cuts.serve(name, context, async (cut) => {
        const pace = new Pace({ clock }, groupsPerTurn);
        for (const response of responsesOf(cut, name === '' ? context.principal : undefined)) {
          await responses.write(response);
          await (response.groups.length > 0 ? pace.next() : sleep(0, clock));
        }
      }),

    async keepCut(request) {
      await cuts.keep(request);
      return {};
    },
  };
}

/** @param viewer who gets the groups that it may see. Default: no groups */
function* responsesOf(
  { id: cutId, logs, partitioned, hasHiddenLogs, groups }: Cut,
  viewer: Principal | undefined,
): Generator<logsV1.TakeCutResponse, void, undefined> {
  const hasHiddenGroups = viewer !== undefined && groups.hasHidden(viewer);
  const empty = { cutId, logs: [], partitioned: [], groups: [], hasHiddenLogs, hasHiddenGroups };
  yield empty;
  for (let at = 0; at < logs.length; at += pageLogs) {
    yield { ...empty, logs: logs.slice(at, at + pageLogs).map(({ log, end }) => ({ log: described(log), end })) };
  }
  for (let at = 0; at < partitioned.length; at += pageLogs) {
    yield { ...empty, partitioned: partitioned.slice(at, at + pageLogs).map(describedPartitioned) };
  }
  if (viewer !== undefined) for (const group of groups.describe(viewer)) yield { ...empty, groups: [group] };
}
