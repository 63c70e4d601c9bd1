import type { Handlers, logsV1 } from '@commitlog/api';
import { logsMax } from '@commitlog/catalog';
import { type Clock, Pace } from '@commitlog/runtime';
import type { Cuts } from '../cuts/cuts.js';
import { described, describedPartitioned } from './log-descriptions.js';

export interface CutHandlersComponents {
  readonly cuts: Pick<Cuts, 'take' | 'keep'>;
  readonly clock: Clock;
}

/** Number of logs in one response. */
const pageLogs = 250;
/** Number of groups that are described without a pause. Each may look at all logs. */
const groupsPerTurn = 10;
const idPattern = /^[\w-]{1,64}$/;

/** The calls of `log.v1.Logs` with which a backup takes a cut. */
export function cutHandlers({
  cuts,
  clock,
}: CutHandlersComponents): Pick<Handlers<typeof logsV1.LogsDefinition>, 'takeCut' | 'keepCut'> {
  return {
    async takeCut({ name }, context, responses) {
      const { principal } = context;
      const { id: cutId, logs, partitioned, hasHiddenLogs, groups } = await cuts.take(name, context);
      const hasHiddenGroups = name === '' && groups.hasHidden(principal);
      const pace = new Pace({ clock }, groupsPerTurn);
      const write = async (part: Partial<logsV1.TakeCutResponse>): Promise<void> => {
        await responses.write({
          cutId,
          logs: [],
          partitioned: [],
          groups: [],
          hasHiddenLogs,
          hasHiddenGroups,
          ...part,
        });
        await pace.next();
      };
      await write({});
      for (let at = 0; at < logs.length; at += pageLogs) {
        await write({ logs: logs.slice(at, at + pageLogs).map(({ log, end }) => ({ log: described(log), end })) });
      }
      for (let at = 0; at < partitioned.length; at += pageLogs) {
        await write({ partitioned: partitioned.slice(at, at + pageLogs).map(describedPartitioned) });
      }
      if (name === '') for (const group of groups.describe(principal)) await write({ groups: [group] });
    },

    async keepCut({ cutId, logIds }) {
      // No log has another id, and the nodes keep this list in memory.
      await cuts.keep({ cutId, logIds: logIds.filter((id) => idPattern.test(id)).slice(0, logsMax) });
      return {};
    },
  };
}
