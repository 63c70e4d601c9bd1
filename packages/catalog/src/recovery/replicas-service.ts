import { setMaxListeners } from 'node:events';
import { type CallContext, type Handlers, type replicasV1, requireLogName } from '@commitlog/api';
import { inspectionV1 } from '@commitlog/api/peer';
import type { Forwarding } from '@commitlog/cluster';
import { askNode } from '@commitlog/cluster';
import type { Catalog } from '../records/catalog-types.js';
import { Inspection, type InspectionComponents, type Inspector } from './inspection.js';
import { LogRecovery, type LogRecoveryComponents } from './log-recovery.js';
import { verifyLogs } from './verify-logs.js';

export interface ReplicasServiceComponents extends Omit<LogRecoveryComponents, 'inspectorOf' | 'signal'> {
  /** The id of this node. */
  readonly self: string;
  readonly replicas: InspectionComponents['replicas'];
  readonly catalog: Catalog;
  readonly forwarding: Pick<Forwarding, 'open'>;
  /** Converts the errors of the catalog to those that clients get. */
  readonly withCatalog: <T>(work: () => Promise<T>, log?: string) => Promise<T>;
}

type ReplicasService = Omit<Handlers<typeof replicasV1.ReplicasServiceDefinition>, 'claimArchive'>;

/** How long another node may take to answer. */
const timeoutMs = 4000;
/** The same if it lists all objects of a log. */
const listingMs = 600_000;

/** Compares replicas and recovers logs, for administrators. `inspector` answers other nodes. */
export function recoveryServices(components: ReplicasServiceComponents): {
  readonly inspector: Inspector;
  readonly replicasService: ReplicasService;
} {
  const { self, forwarding, withCatalog } = components;
  const inspection = new Inspection(components);
  const inspector: Inspector = {
    getChecksums: (request) => withCatalog(() => inspection.getChecksums(request)),
    getMember: (request) => withCatalog(() => inspection.getMember(request)),
    checkArchive: (request, call) => withCatalog(() => inspection.checkArchive(request, call)),
  };
  const forCall = (context: CallContext): ReplicasServiceComponents & LogRecoveryComponents => {
    // Each request to another node listens.
    setMaxListeners(0, context.signal);
    const inspectorOf = (node: string): Inspector =>
      node === self ? inspector : remoteInspector(node, context.signal, forwarding);
    return { ...components, inspectorOf, signal: context.signal };
  };
  const recoveryOf = (name: string, context: CallContext): LogRecovery =>
    new LogRecovery(requireLogName(name), forCall(context));
  const replicasService: ReplicasService = {
    verifyLogs: (request, context, responses) =>
      withCatalog(
        () => verifyLogs(request, { ...forCall(context), onProgress: (progress) => responses.write(progress) }),
        request.name,
      ),
    planRecovery: ({ name }, context) => withCatalog(() => recoveryOf(name, context).plan(), name),
    recoverLog: async ({ name, planId }, context) => {
      await withCatalog(() => recoveryOf(name, context).carryOut(planId), name);
      return {};
    },
  };
  return { inspector, replicasService };
}

/** Asks in the name of this node, which has checked the caller's permission. */
export function remoteInspector(node: string, signal: AbortSignal, forwarding: Pick<Forwarding, 'open'>): Inspector {
  const call = { node, service: inspectionV1.InspectionServiceDefinition, signal, timeoutMs };
  return {
    getChecksums: (request) => askNode(call, forwarding, (client, settings) => client.getChecksums(request, settings)),
    getMember: (request) => askNode(call, forwarding, (client, settings) => client.getMember(request, settings)),
    checkArchive: (request, { signal }) =>
      askNode({ ...call, signal, timeoutMs: listingMs }, forwarding, (client, settings) =>
        client.checkArchive(request, settings),
      ),
  };
}
