import { addressesOf } from '@commitlog/agent/sim/network/gossip.js';
import type { ApiChannel, CallSettings, ServiceClient, ServiceDefinition } from '@commitlog/api';
import type { Timer } from '@commitlog/runtime';
import { serverKey } from '../../src/cluster/balancer.js';
import type { Directory } from '../../src/cluster/directory.js';
import type { Channel } from '../../src/connection/connections.js';
import type { ClientComponents } from './client.js';

type Methods = Record<string, (...args: unknown[]) => unknown>;

/** Time until the channel notices that a node has started or ended. */
const noticeMs = 200;

/** Stands for the SDK's balancer: a call goes to the server that it names, or to any. */
export class ClusterChannel implements Channel {
  readonly connectionErrors: Channel['connectionErrors'] = new Map();
  readonly #cluster: Directory;
  readonly #with: ClientComponents;
  /** By address. */
  readonly #channels = new Map<string, ApiChannel>();
  #timer: Timer | undefined;

  constructor(client: string, cluster: Directory, components: ClientComponents) {
    const { world, fleet } = components;
    this.#cluster = cluster;
    this.#with = components;
    const from = { node: client, clock: world.clock, isDead: false, isClient: true };
    for (const { node } of fleet.nodes) this.#channels.set(addressesOf(node).address, fleet.channels.open(node, from));
    this.#watch();
  }

  client<S extends ServiceDefinition>(service: S): ServiceClient<S> {
    const methods: Methods = {};
    for (const [key, { requestStream }] of Object.entries(service.methods)) {
      methods[key] = (...args) => {
        const settings = args[requestStream ? 0 : 1] as CallSettings | undefined;
        const server = settings?.metadata?.[serverKey] ?? this.#with.world.random.pick([...this.#cluster.connected]);
        return (this.#channels.get(server)!.client(service) as Methods)[key]!(...args);
      };
    }
    return methods as ServiceClient<S>;
  }

  /** Frames are calls like the others here. */
  connectFrames(): Promise<boolean> {
    return Promise.resolve(true);
  }

  close(): void {
    this.#timer?.cancel();
    for (const channel of this.#channels.values()) channel.close();
  }

  #watch(): void {
    const { world, fleet } = this.#with;
    this.#cluster.connectedTo(new Set(fleet.members.map(({ node }) => addressesOf(node).address)));
    this.#timer = world.clock.after(noticeMs, () => this.#watch());
  }
}
