import { isLoopback, isWildcard } from '@commitlog/membership/core';
import type { Address } from '@commitlog/runtime';
import { isIp } from '../address.js';

/** Names and addresses of machines. */
export interface HostNames {
  /** The IP addresses of a host name. Rejects if there are none. */
  resolve(host: string): Promise<readonly string[]>;
  /** The IP addresses of this machine. */
  own(): readonly string[];
}

/** Where gossip's packets arrive, and the address that other nodes send them to. */
export interface GossipAddress {
  readonly bind: Address;
  readonly told: Address;
}

export interface GossipAddressInit {
  readonly listen: Address;
  readonly advertise: Address | undefined;
  /** The port that this node's server listens on. */
  readonly port: number;
  /** The IP address that other nodes were told before. It stays for as long as the name has it. */
  readonly current?: string;
}

/**
 * Gossip sends packets to IP addresses, so the names in `listen` and `advertise` are resolved. A
 * name that cannot be resolved yet, or that is a loopback address on its own machine, as in
 * Debian's `/etc/hosts`, is replaced by the machine's own address.
 *
 * @throws Error if the name in `listen` cannot be resolved
 */
export async function gossipAddress(init: GossipAddressInit, hosts: HostNames): Promise<GossipAddress> {
  const { listen, advertise, port } = init;
  const isTold = advertise !== undefined && isIp(advertise);
  const told = isTold ? { host: advertise.host, port: advertise.port || port } : undefined;
  if (!isWildcard(listen.host)) {
    const host = await bindHost(listen.host, hosts);
    return { bind: { host, port }, told: told ?? { host, port } };
  }
  const host = told?.host ?? (await hostOfName(init, hosts));
  return {
    bind: { host: host.includes(':') ? '::' : '0.0.0.0', port },
    told: told ?? { host, port: advertise?.port || port },
  };
}

/** Whether the address that other nodes are told can change while this node runs. */
export function followsName({ listen, advertise }: Pick<GossipAddressInit, 'listen' | 'advertise'>): boolean {
  return isWildcard(listen.host) && advertise !== undefined && !isIp(advertise);
}

async function bindHost(host: string, hosts: HostNames): Promise<string> {
  if (isIp({ host })) return host;
  if (host === 'localhost') return '127.0.0.1';
  const resolved = await hosts.resolve(host);
  const own = new Set(hosts.own());
  return resolved.find((each) => own.has(each)) ?? resolved[0]!;
}

async function hostOfName({ listen, advertise, current }: GossipAddressInit, hosts: HostNames): Promise<string> {
  const { host: name } = advertise!;
  const resolved = await hosts.resolve(name).catch(() => []);
  const isIpv4Only = !listen.host.includes(':');
  const isUsable = (host: string): boolean =>
    (name === 'localhost' || !isLoopback(host)) && !(isIpv4Only && host.includes(':'));
  const usable = resolved.filter(isUsable);
  if (current !== undefined && (usable.length === 0 || usable.includes(current))) return current;
  // The socket stays bound to the family of the first address.
  const ofSameFamily = usable.find((host) => host.includes(':') === current?.includes(':'));
  const found = ofSameFamily ?? usable[0] ?? hosts.own().find(isUsable);
  if (found !== undefined) return found;
  throw new Error(`advertise is ${name}, which cannot be resolved, and this machine has no other address`);
}
