import type { Address } from '@commitlog/runtime';
import { nodeClock, nodeDatagrams, nodeRandom, nodeStreams } from '@commitlog/runtime/node';
import { onTestFinished } from 'vitest';
import { Keyring, Membership, type MembershipComponents, type MembershipInit } from '../../src/index.js';

export const key = new Uint8Array(32).fill(3);
export const loopback: Address = { host: '127.0.0.1', port: 0 };

const started: Membership[] = [];

async function stopAll(): Promise<void> {
  await Promise.all(started.splice(0).map((member) => member.stop()));
}

export interface Wanted {
  readonly init?: Partial<MembershipInit>;
  readonly components?: Partial<MembershipComponents>;
}

/** A member on this machine, stopped at the end of the test. It is encrypted by default. */
export function member(name: string, { init, components }: Wanted = {}): Membership {
  const made = new Membership(
    { name, cluster: 'test', bind: loopback, profile: 'local', ...init },
    {
      datagrams: nodeDatagrams,
      streams: nodeStreams,
      clock: nodeClock,
      random: nodeRandom,
      keyring: new Keyring(key),
      ...components,
    },
  );
  started.push(made);
  onTestFinished(stopAll);
  return made;
}

export async function startMember(name: string, wanted: Wanted = {}): Promise<Membership> {
  const made = member(name, wanted);
  await made.start();
  return made;
}

/** Names of the members that it considers alive, including itself. */
export function alive(of: Membership): string[] {
  return of
    .members()
    .filter(({ status }) => status === 'alive')
    .map(({ name }) => name)
    .toSorted();
}
