import type { adminV1, groupsV1, Handlers, logsV1, manyLogsV1 } from '@commitlog/api';
import type { Tokens } from '@commitlog/auth/server';
import type { Broker } from '@commitlog/broker';
import type { Gossip } from '@commitlog/cluster';
import { ClusterView, type Followers } from '@commitlog/cluster';
import type { Clock } from '@commitlog/runtime';
import type { AppendObserver } from '../observability/request-metrics.js';
import { AdminService, type AdminServiceComponents } from './admin-service.js';
import { type GroupsServiceComponents, groupsService } from './groups-service.js';
import { type AddressOf, type Listener, serversOf } from './listener.js';
import { LogHandlers } from './log-service.js';
import type { LogSizes } from './log-sizes.js';
import { type LogsServiceComponents, logsService } from './logs-service.js';
import { ManyLogsService } from './many-logs-service.js';

/** Services for clients. They name the addresses that these clients can reach. */
export interface ClientServices {
  readonly logService: LogHandlers;
  readonly manyLogsService: Handlers<typeof manyLogsV1.ManyLogsDefinition>;
  readonly logsService: Handlers<typeof logsV1.LogsDefinition>;
  readonly groupsService: Handlers<typeof groupsV1.GroupsDefinition>;
  readonly adminService: Handlers<typeof adminV1.AdminServiceDefinition>;
}

export interface ClientServicesComponents
  extends Omit<Listener, 'addressOf'>,
    Pick<LogsServiceComponents, 'rewindRestored' | 'quotas' | 'cuts'> {
  readonly broker: Broker;
  readonly gossip: Pick<Gossip, 'members'>;
  readonly followers: Pick<Followers, 'report'>;
  /** Finds out which nodes are up, and have no replica that is behind. */
  readonly syncOfNodes: () => Promise<(node: string) => boolean>;
  readonly tokens: Pick<Tokens, 'create'>;
  readonly sizes: Pick<LogSizes, 'of'>;
  readonly observeAppend: AppendObserver;
  readonly legacyClients: boolean;
  readonly clock: Clock;
  readonly groups: Omit<GroupsServiceComponents, 'broker' | 'addressOf'>;
  readonly admin: Omit<AdminServiceComponents, 'broker' | 'view'>;
}

/** The services of one listener. They keep no state between calls: the broker does. */
export function clientServices(addressOf: AddressOf, components: ClientServicesComponents): ClientServices {
  const { broker, gossip, groups, admin } = components;
  const listener = { ...components, addressOf };
  const view = new ClusterView({ log: admin.log, roster: { addressOf }, gossip: () => gossip.members() });
  return {
    logService: new LogHandlers({
      ...listener,
      sessionOf: (context) => broker.session(context),
      throttleOf: (traffic, context) => broker.throttle(traffic, context),
      serversOf: async (context, log, termMin, withSync) => {
        const location = await broker.session(context).leaderOf(log, termMin);
        // A node that is cut off would call only itself in sync.
        const isInSync = withSync && location.leader !== undefined ? await components.syncOfNodes() : undefined;
        return { ...serversOf(location, listener, isInSync), timeMs: BigInt(Math.floor(components.clock.wallMs())) };
      },
    }),
    manyLogsService: new ManyLogsService(listener),
    logsService: logsService(listener),
    groupsService: groupsService({ ...groups, broker, addressOf }),
    adminService: new AdminService({ ...admin, broker, view }),
  };
}
