import { Buffer } from 'node:buffer';
import { ApiError, connectivityState, experimental, Metadata, rpc, toStatus } from '@commitlog/api/client';

/**
 * Target of a call: a log's leader, which the call names with {@link serverKey}, the coordinator of
 * groups, or any server. A `lookup` goes to any server too, but has turns of its own. It precedes a
 * change, and with two servers every change would otherwise reach the same one.
 */
export type CallRole = 'leader' | 'coordinator' | 'lookup' | 'any';

/**
 * Metadata key for the role of a call. Unless the call has it, the config selector sets it, because
 * a picker does not see method names.
 */
export const roleKey = 'commitlog-role';

/** Metadata key for the address of the server that must get a call. */
export const serverKey = 'commitlog-server';

/** Name of this load-balancing policy in grpc-js. */
export const balancingName = 'commitlog';

/**
 * Number of calls for each role. The counts continue from one picker to the next, so that servers
 * take turns.
 */
type Turns = Map<CallRole, number>;

type LoadBalancer = experimental.LoadBalancer;
type Helper = experimental.ChannelControlHelper;
type Endpoint = experimental.Endpoint;
type Options = Parameters<LoadBalancer['updateAddressList']>[2];

/** Settings that the resolver passes to the balancer. */
class Balancing implements experimental.TypedLoadBalancingConfig {
  /** The server that coordinates the consumer groups, if known. */
  readonly coordinator: () => string | undefined;
  /** Called with the addresses to which there is a connection, when they may have changed. */
  readonly onConnected: (addresses: ReadonlySet<string>) => void;
  /** Called with a function that connects to a server without waiting for the backoff. */
  readonly onAttached: (connectNow: (address: string) => void) => void;

  constructor({ coordinator = () => undefined, onConnected = () => {}, onAttached = () => {} }: Partial<Balancing>) {
    this.coordinator = coordinator;
    this.onConnected = onConnected;
    this.onAttached = onAttached;
  }

  getLoadBalancerName(): string {
    return balancingName;
  }

  toJsonObject(): object {
    return { [balancingName]: {} };
  }

  static createFromJson(balancing: Partial<Balancing>): Balancing {
    return new Balancing(balancing);
  }
}

/**
 * Keeps a connection to each server and selects the server for each call. Connections stay open
 * when other servers join or leave.
 */
class ClusterBalancer implements LoadBalancer {
  readonly #helper: Helper;
  readonly #childHelper: Helper;
  #children = new Map<string, experimental.LeafLoadBalancer>();
  /** The connection of each child. */
  readonly #subchannels = new Map<string, experimental.SubchannelInterface>();
  #balancing = new Balancing({});
  #lastError: string | null = null;
  readonly #turns: Turns = new Map();
  #isUpdating = false;
  #wasReady = new Set<string>();

  constructor(helper: Helper) {
    this.#helper = helper;
    this.#childHelper = experimental.createChildChannelControlHelper(helper, {
      createSubchannel: (address, options) => {
        const subchannel = helper.createSubchannel(address, options);
        this.#subchannels.set(experimental.subchannelAddressToString(address), subchannel);
        return subchannel;
      },
      updateState: (_state, _picker, error) => {
        if (error !== null) this.#lastError = error;
        this.#update();
      },
    });
  }

  updateAddressList(
    endpoints: experimental.StatusOr<Endpoint[]>,
    balancing: experimental.TypedLoadBalancingConfig,
    options: Options,
    note: string,
  ): boolean {
    if (!(balancing instanceof Balancing) || !endpoints.ok) return false;
    balancing.onAttached((address) => skipBackoff(this.#subchannels.get(address)));
    this.#balancing = balancing;
    this.#isUpdating = true;
    const children = new Map<string, experimental.LeafLoadBalancer>();
    for (const endpoint of endpoints.value) {
      const address = addressOf(endpoint);
      let child = this.#children.get(address);
      if (child === undefined) {
        child = new experimental.LeafLoadBalancer(endpoint, this.#childHelper, optionsOf(endpoint, options), note);
        child.startConnecting();
      }
      children.set(address, child);
    }
    for (const [address, child] of this.#children) {
      if (children.has(address)) continue;
      child.destroy();
      this.#subchannels.delete(address);
    }
    this.#children = children;
    this.#isUpdating = false;
    this.#update();
    return true;
  }

  exitIdle(): void {
    for (const child of this.#children.values()) child.exitIdle();
  }

  resetBackoff(): void {}

  destroy(): void {
    this.#isUpdating = true;
    for (const child of this.#children.values()) child.destroy();
    this.#children.clear();
    this.#subchannels.clear();
  }

  getTypeName(): string {
    return balancingName;
  }

  #update(): void {
    if (this.#isUpdating) return;
    const ready = new Set<string>();
    let isConnecting = false;
    for (const [address, child] of this.#children) {
      const state = child.getConnectivityState();
      if (state === connectivityState.READY) ready.add(address);
      else if (state !== connectivityState.TRANSIENT_FAILURE) isConnecting = true;
    }
    const wasReady = this.#wasReady;
    const hasLost = [...wasReady].some((address) => this.#children.has(address) && !ready.has(address));
    this.#wasReady = ready;
    const picker = new ClusterPicker(this.#children, this.#balancing, this.#turns, this.#lastError);
    const others = isConnecting ? connectivityState.CONNECTING : connectivityState.TRANSIENT_FAILURE;
    this.#helper.updateState(ready.size > 0 ? connectivityState.READY : others, picker, this.#lastError);
    this.#balancing.onConnected(ready);
    // The lost server may have been the leader. After a time without any, there may be another one.
    if (hasLost || (wasReady.size === 0 && ready.size > 0)) this.#helper.requestReresolution();
    // Connect again to servers whose connection ended.
    for (const child of this.#children.values()) {
      if (child.getConnectivityState() === connectivityState.IDLE) child.exitIdle();
    }
  }
}

/** The connections whose backoff ends in the next tick. Channels can share a connection. */
const skipping: WeakSet<experimental.SubchannelInterface> = new WeakSet();

/**
 * Connects at once if the last attempt has failed. In grpc-js, each `resetBackoff` during an
 * attempt doubles the delay before the next one. It takes effect in the next tick, so a second
 * call in this tick would meet the attempt that the first one starts.
 */
function skipBackoff(wrapped: experimental.SubchannelInterface | undefined): void {
  const subchannel = wrapped?.getRealSubchannel();
  if (subchannel?.getConnectivityState() !== connectivityState.TRANSIENT_FAILURE || skipping.has(subchannel)) return;
  skipping.add(subchannel);
  const onBegun = (): void => {
    skipping.delete(subchannel);
    subchannel.removeConnectivityStateListener(onBegun);
  };
  subchannel.addConnectivityStateListener(onBegun);
  subchannel.resetBackoff();
}

type PickedFrom = Pick<Balancing, 'coordinator'>;
type Leaf = Pick<experimental.LeafLoadBalancer, 'getConnectivityState' | 'getPicker'>;

/**
 * Sends a call to the server that it names, members' calls to the coordinator of their groups, and
 * other calls to all servers in turn.
 */
export class ClusterPicker implements experimental.Picker {
  readonly #children: ReadonlyMap<string, Leaf>;
  readonly #balancing: PickedFrom;
  readonly #turns: Turns;
  readonly #lastError: string | null;

  constructor(children: ReadonlyMap<string, Leaf>, balancing: PickedFrom, turns: Turns, lastError: string | null) {
    this.#children = children;
    this.#balancing = balancing;
    this.#turns = turns;
    this.#lastError = lastError;
  }

  pick(args: experimental.PickArgs): experimental.PickResult {
    const { coordinator } = this.#balancing;
    const server = args.extraPickInfo[serverKey];
    const role = (args.extraPickInfo[roleKey] ?? 'any') as CallRole;
    if (server !== undefined) return this.#pickServer(server, role, args);
    if (role === 'coordinator') {
      const address = coordinator();
      if (address !== undefined && this.#isReady(address)) return this.#pickOf([address], role, args);
    }
    return this.#pickOf(
      [...this.#children.keys()].filter((address) => this.#isReady(address)),
      role,
      args,
    );
  }

  #pickServer(address: string, role: CallRole, args: experimental.PickArgs): experimental.PickResult {
    const child = this.#children.get(address);
    if (child === undefined) return unavailable('no leader is known');
    if (child.getConnectivityState() === connectivityState.READY) return child.getPicker().pick(args);
    if (child.getConnectivityState() !== connectivityState.TRANSIENT_FAILURE) return queued;
    const what = role === 'leader' ? `the leader, ${address}` : address;
    return unavailable(`cannot reach ${what}: ${this.#lastError ?? 'no connection'}`);
  }

  #pickOf(addresses: readonly string[], role: CallRole, args: experimental.PickArgs): experimental.PickResult {
    const turn = this.#turns.get(role) ?? 0;
    this.#turns.set(role, (turn + 1) % 0x4000_0000);
    const address = addresses[turn % addresses.length];
    if (address !== undefined) return this.#children.get(address)!.getPicker().pick(args);
    const states = [...this.#children.values()].map((child) => child.getConnectivityState());
    if (states.some((state) => state !== connectivityState.TRANSIENT_FAILURE)) return queued;
    return unavailable(`cannot reach any server: ${this.#lastError ?? 'no connection'}`);
  }

  #isReady(address: string): boolean {
    return this.#children.get(address)?.getConnectivityState() === connectivityState.READY;
  }
}

const nothing = { subchannel: null, onCallStarted: null, onCallEnded: null } as const;
/** Wait for the next picker. */
const queued: experimental.PickResult = {
  ...nothing,
  pickResultType: experimental.PickResultType.QUEUE,
  status: null,
};

/** Fails a call with an error that says that nothing was sent. */
function unavailable(details: string): experimental.PickResult {
  const metadata = new Metadata();
  const status = rpc.Status.encode(toStatus(new ApiError('NO_LEADER', details))).finish();
  metadata.set('grpc-status-details-bin', Buffer.from(status));
  return {
    ...nothing,
    pickResultType: experimental.PickResultType.TRANSIENT_FAILURE,
    status: { code: 14, details, metadata },
  };
}

function addressOf({ addresses }: Endpoint): string {
  return experimental.subchannelAddressToString(addresses[0]!);
}

/** Verify each server by its own address, not by the name of the cluster. */
function optionsOf({ addresses: [address] }: Endpoint, options: Options): Options {
  return address !== undefined && 'host' in address
    ? { ...options, 'grpc.ssl_target_name_override': address.host }
    : options;
}

/** Registers the load-balancing policy in grpc-js. */
export function registerBalancer(): void {
  experimental.registerLoadBalancerType(balancingName, ClusterBalancer, Balancing);
}
