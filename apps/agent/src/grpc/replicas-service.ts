import { setMaxListeners } from 'node:events';
import {
  type CallContext,
  type CallSettings,
  type Handlers,
  type replicasV1,
  requireLogName,
  type ServiceClient,
} from '@commitlog/api';
import { type Features, inspectionV1 } from '@commitlog/api/peer';
import { needsUpgrade, withCatalog } from '@commitlog/broker/internal';
import type { Catalog } from '@commitlog/catalog';
import {
  Inspection,
  type InspectionComponents,
  type Inspector,
  LogRecovery,
  type LogRecoveryComponents,
  verifyLogs,
} from '@commitlog/catalog/internal';
import type { Forwarding } from '@commitlog/cluster';

export interface ReplicasServiceComponents extends Omit<LogRecoveryComponents, 'inspectorOf' | 'signal'> {
  /** The id of this node. */
  readonly self: string;
  /** Answers for this node. */
  readonly inspector: Inspector;
  readonly catalog: Catalog;
  readonly forwarding: Pick<Forwarding, 'open'>;
  readonly features: Features;
}

type InspectionClient = ServiceClient<typeof inspectionV1.InspectionServiceDefinition>;

/** How long another node may take to answer. */
const timeoutMs = 4000;

/** Answers other nodes about the replicas on this one. */
export function inspectionService(components: InspectionComponents): Inspector {
  const inspection = new Inspection(components);
  return {
    getChecksums: (request) => withCatalog(() => inspection.getChecksums(request)),
    getMember: (request) => withCatalog(() => inspection.getMember(request)),
  };
}

/** Compares replicas and recovers logs, for administrators. */
export function replicasService(
  components: ReplicasServiceComponents,
): Handlers<typeof replicasV1.ReplicasServiceDefinition> {
  const { self, inspector, forwarding, features } = components;
  const forCall = (context: CallContext): ReplicasServiceComponents & LogRecoveryComponents => {
    if (!features.has('logRecovery')) throw needsUpgrade('the comparison and recovery of replicas');
    // Each request to another node listens.
    setMaxListeners(0, context.signal);
    const inspectorOf = (node: string): Inspector => (node === self ? inspector : remote(node, context, forwarding));
    return { ...components, inspectorOf, signal: context.signal };
  };
  const recoveryOf = (name: string, context: CallContext): LogRecovery =>
    new LogRecovery(requireLogName(name), forCall(context));
  return {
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
}

function remote(node: string, context: CallContext, forwarding: Pick<Forwarding, 'open'>): Inspector {
  const call = async <T>(ask: (client: InspectionClient, settings: CallSettings) => Promise<T>): Promise<T> => {
    const { channel, release } = forwarding.open(node, context);
    try {
      // In the name of this node: it has checked the caller's permission.
      return await ask(channel.client(inspectionV1.InspectionServiceDefinition), { signal: context.signal, timeoutMs });
    } finally {
      release();
    }
  };
  return {
    getChecksums: (request) => call((client, settings) => client.getChecksums(request, settings)),
    getMember: (request) => call((client, settings) => client.getMember(request, settings)),
  };
}
