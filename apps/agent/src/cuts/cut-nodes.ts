import { ApiError, type Handlers, type ServiceClient } from '@commitlog/api';
import { inspectionV1 } from '@commitlog/api/peer';
import { askNode, type Forwarding } from '@commitlog/cluster';
import type { NodeCuts } from './node-cuts.js';

/** The calls of a cut, to this node or to another one. */
export interface CutNode {
  begin(request: inspectionV1.BeginCutRequest): Promise<unknown>;
  hold(request: inspectionV1.HoldAppendsRequest): Promise<unknown>;
  release(request: inspectionV1.ReleaseAppendsRequest): Promise<readonly inspectionV1.ReleaseAppendsResponse[]>;
  keep(request: inspectionV1.KeepCutRequest): Promise<unknown>;
}

/** A node that is slower takes no part in an attempt, so that it cannot prolong the pause. */
const answerMs = 2000;
/** Includes the confirmation of all leaders on the node. */
const releaseMs = 20_000;

export function ownNode(cuts: NodeCuts): CutNode {
  return {
    begin: async (request) => cuts.begin(request),
    hold: (request) => cuts.hold(request),
    release: (request) => cuts.release(request),
    keep: async (request) => cuts.keep(request),
  };
}

/** Its calls do not end with the client's, because a pause must be ended in any case. */
export function otherNode(node: string, forwarding: Pick<Forwarding, 'open'>): CutNode {
  const service = inspectionV1.InspectionServiceDefinition;
  type Client = ServiceClient<typeof service>;
  const ask = <T>(timeoutMs: number, call: (client: Client, settings: { timeoutMs?: number }) => Promise<T>) =>
    askNode({ node, service, timeoutMs }, forwarding, call);
  return {
    begin: (request) => ask(answerMs, (client, settings) => client.beginCut(request, settings)),
    hold: (request) => ask(request.holdMs, (client, settings) => client.holdAppends(request, settings)),
    release: (request) =>
      ask(releaseMs, (client, settings) => Array.fromAsync(client.releaseAppends(request, settings))),
    keep: (request) => ask(answerMs, (client, settings) => client.keepCut(request, settings)),
  };
}

/** Answers the calls of {@link otherNode}. */
export function cutService(
  cuts: NodeCuts,
): Pick<
  Handlers<typeof inspectionV1.InspectionServiceDefinition>,
  'beginCut' | 'holdAppends' | 'releaseAppends' | 'keepCut'
> {
  const own = ownNode(cuts);
  return {
    beginCut: (request) => own.begin(request).then(() => ({})),
    holdAppends: (request) => own.hold(request).then(() => ({})),
    async releaseAppends(request, _context, responses) {
      for (const page of await own.release(request)) await responses.write(page);
    },
    keepCut: (request) => own.keep(request).then(() => ({})),
  };
}

/** Calls all nodes at once. @returns the answers of those that have one */
export async function askEach<T>(
  nodes: Iterable<CutNode>,
  call: (node: CutNode) => Promise<T>,
): Promise<ReadonlyMap<CutNode, T>> {
  const answers = new Map<CutNode, T>();
  const ask = async (node: CutNode): Promise<void> => {
    try {
      answers.set(node, await call(node));
    } catch (error) {
      // The logs that this node leads get no end.
      if (!(error instanceof ApiError)) throw error;
    }
  };
  await Promise.all(Array.from(nodes, ask));
  return answers;
}
