import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import type { HostNames } from '@commitlog/cluster';

export const nodeHostNames: HostNames = {
  resolve: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
  own: () =>
    Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      // A link-local IPv6 address means nothing on other machines.
      .filter(({ address, family }) => family === 'IPv4' || !/^fe[89ab]/i.test(address))
      .map(({ address }) => address),
};
