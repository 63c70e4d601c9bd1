import { ApiError, type CallContext, type Handlers, type logsV1, requireInteger } from '@commitlog/api';
import { inspectionV1 } from '@commitlog/api/peer';
import type { Broker, NodeLogs } from '@commitlog/broker';
import { withCatalog } from '@commitlog/broker';
import type { Forwarding } from '@commitlog/cluster';
import { askNode } from '@commitlog/cluster';

export type QuotaHandlers = Pick<Handlers<typeof logsV1.LogsDefinition>, 'setQuota' | 'listQuotas' | 'deleteQuota'>;

export interface QuotaHandlersComponents {
  /** The id of this node. */
  readonly self: string;
  readonly logs: Pick<NodeLogs, 'quotas' | 'logsMatching'>;
  readonly rates: Pick<Broker['rates'], 'throttled'>;
  /** The other nodes that are up. */
  readonly peers: () => readonly string[];
  readonly forwarding: Pick<Forwarding, 'open'>;
}

/** Number of throttled subjects that a node names. */
const throttledMax = 100;
/** How long a list waits for a node that does not answer. */
const timeoutMs = 1000;

/** The methods of `log.v1.Logs` for quotas. The server has checked the permission. */
export function quotaHandlers(components: QuotaHandlersComponents): QuotaHandlers {
  const { logs } = components;
  const quotasOf = async ({ signal }: CallContext): Promise<logsV1.Quota[]> => {
    const quotas: logsV1.Quota[] = [];
    for (const { kind, name, limit } of await logs.quotas.list({ signal })) {
      quotas.push({
        kind,
        name,
        limit: BigInt(limit),
        used: kind === 'logs' ? await logs.logsMatching(name) : undefined,
      });
    }
    return quotas;
  };
  return {
    async setQuota({ kind, name, limit }, { signal }) {
      const quota = { kind, name, limit: requireInteger('limit', limit) };
      await withCatalog(() => logs.quotas.set(quota, { signal }));
      return {};
    },

    async listQuotas(_, context) {
      const { self, rates, peers, forwarding } = components;
      const quotas = await withCatalog(() => quotasOf(context));
      const nodes = quotas.some(({ kind }) => kind !== 'logs') ? [self, ...peers()] : [];
      const ask = async (node: string) => (node === self ? pausesOf(rates) : await pausesOn(node, forwarding));
      const answers = await Promise.all(nodes.map(ask));
      const throttled = nodes.flatMap((nodeId, at) => answers[at]?.map((pause) => ({ ...pause, nodeId })) ?? []);
      const orderOf = ({ subject, kind, nodeId }: logsV1.ThrottledSubject): string => `${subject} ${kind} ${nodeId}`;
      throttled.sort((one, other) => (orderOf(one) < orderOf(other) ? -1 : 1));
      return { quotas, throttled, silentNodeIds: nodes.filter((_node, at) => answers[at] === undefined) };
    },

    async deleteQuota({ kind, name }, { signal }) {
      return { existed: await withCatalog(() => logs.quotas.delete({ kind, name }, { signal })) };
    },
  };
}

/** The subjects that this node has slowed down recently, those with the longest pauses. */
export function pausesOf(rates: QuotaHandlersComponents['rates']): inspectionV1.SubjectPause[] {
  return [...rates.throttled()]
    .sort((one, other) => other.pauseMs - one.pauseMs)
    .slice(0, throttledMax)
    .map((pause) => ({ ...pause, pauseMs: Math.ceil(pause.pauseMs) }));
}

/** @returns `undefined` if the node does not answer */
async function pausesOn(
  node: string,
  forwarding: QuotaHandlersComponents['forwarding'],
): Promise<readonly inspectionV1.SubjectPause[] | undefined> {
  try {
    const call = { node, service: inspectionV1.InspectionServiceDefinition, timeoutMs };
    return (await askNode(call, forwarding, (client, settings) => client.listThrottled({}, settings))).pauses;
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}
