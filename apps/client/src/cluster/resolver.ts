import { experimental } from '@commitlog/api/client';
import { balancingName, type CallRole, registerBalancer, roleKey, serverKey } from './balancer.js';
import type { Directory } from './directory.js';

/** Scheme of channel targets: `commitlog:<number>` stands for a directory. */
const scheme = 'commitlog';
const directories = new Map<string, Served>();
let directoriesMade = 0;
let isRegistered = false;

/** The directory of a channel. */
interface Served {
  readonly directory: Directory;
  /** Connects to a server without waiting for the backoff. Set by the channel's balancer. */
  connectNow?: (address: string) => void;
}

/** The link between a directory and a channel. */
export interface DirectoryTarget {
  /** The target for the channel. */
  readonly target: string;
  /** Lets the channel connect at once to each new leader of a log. */
  readonly followLeader: (log: Pick<Directory, 'leader' | 'onChange' | 'onLeaderReady'>) => void;
  /** Releases the target. */
  readonly forget: () => void;
}

/** Target of each method. Other methods go to any server. */
const roles: Readonly<Record<string, CallRole>> = {
  '/log.v1.ManyLogs/AppendMany': 'leader',
  '/log.v1.Groups/Sync': 'coordinator',
  '/log.v1.Groups/SyncStream': 'coordinator',
  '/log.v1.Logs/DescribeLog': 'lookup',
  '/log.v1.Groups/ListGroups': 'lookup',
};

/** @param named the role that the call's metadata has */
export function roleOf(method: string, named: string | undefined): CallRole {
  return (named as CallRole | undefined) ?? roles[method] ?? 'any';
}

const selector: experimental.ConfigSelector = {
  invoke: (method, metadata) => {
    const [server] = metadata.get(serverKey);
    const role = roleOf(method, metadata.get(roleKey)[0]?.toString());
    return {
      methodConfig: { name: [] },
      pickInformation: { [roleKey]: role, ...(server !== undefined && { [serverKey]: `${server}` }) },
      status: 0,
      dynamicFilterFactories: [],
    };
  },
  unref() {},
};

/** Lets a channel find its servers through a directory. */
export function serveDirectory(directory: Directory): DirectoryTarget {
  if (!isRegistered) {
    isRegistered = true;
    registerBalancer();
    experimental.registerResolver(scheme, DirectoryResolver);
  }
  directoriesMade += 1;
  const name = `${directoriesMade}`;
  const served: Served = { directory };
  directories.set(name, served);
  const followLeader: DirectoryTarget['followLeader'] = (log) => {
    let known = log.leader;
    log.onChange(() => {
      const { leader } = log;
      // A new leader is up, even if the last attempt to connect to it has failed.
      if (leader !== undefined && leader !== known) served.connectNow?.(leader);
      known = leader;
    });
    // After a restart, the same server may be elected again.
    log.onLeaderReady(() => {
      if (log.leader !== undefined) served.connectNow?.(log.leader);
    });
  };
  return { target: `${scheme}:${name}`, followLeader, forget: () => directories.delete(name) };
}

/** Connects a directory to a channel: passes on its servers, and refreshes it on request. */
class DirectoryResolver implements experimental.Resolver {
  readonly #served: Served | undefined;
  readonly #listener: experimental.ResolverListener;
  #unwatch: (() => void) | undefined;

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener) {
    this.#served = directories.get(path);
    this.#listener = listener;
  }

  updateResolution(): void {
    const directory = this.#served?.directory;
    if (directory === undefined) return;
    const isFirst = this.#unwatch === undefined;
    this.#unwatch ??= directory.onChange(() => this.#tell());
    // The channel expects results only after this call has returned.
    queueMicrotask(() => this.#tell());
    // Without a connection, each call would fail. The balancer asks again when it has one.
    if (isFirst || directory.connected.size === 0) return;
    void directory.refresh();
    // The loss of a follower causes no election.
    const { leader, connected } = directory;
    if (leader === undefined || !connected.has(leader)) void directory.seekLeader();
  }

  destroy(): void {
    this.#unwatch?.();
    this.#unwatch = undefined;
  }

  static getDefaultAuthority(): string {
    return scheme;
  }

  #tell(): void {
    if (this.#unwatch === undefined) return;
    const served = this.#served!;
    const { directory } = served;
    const coordinator = (): string | undefined => directory.coordinator;
    const onConnected = (connected: ReadonlySet<string>): void => directory.connectedTo(connected);
    const onAttached = (connectNow: (address: string) => void): void => {
      served.connectNow = connectNow;
    };
    const balancing = { coordinator, onConnected, onAttached };
    this.#listener(
      experimental.statusOrFromValue(directory.addresses.map(endpointOf)),
      { [experimental.CHANNEL_ARGS_CONFIG_SELECTOR_KEY]: selector },
      experimental.statusOrFromValue({ loadBalancingConfig: [{ [balancingName]: balancing }], methodConfig: [] }),
      '',
    );
  }
}

function endpointOf(address: string): experimental.Endpoint {
  const { host, port = 0 } = experimental.splitHostPort(address)!;
  return { addresses: [{ host, port }] };
}
