import { addressText, isIp } from '@commitlog/cluster';
import { isLoopback, isWildcard } from '@commitlog/membership/core';
import { type Address, quantityText, timeUnits } from '@commitlog/runtime';
import { kafkaAddressOf, kafkaSides } from './kafka-sides.js';
import type { Configuration, SettingPath } from './settings.js';

/** A setting whose value is valid by itself, but not together with the others. */
export interface Contradiction {
  readonly path: SettingPath;
  readonly expected: string;
}

/** Why a node without TLS listens on loopback only. */
const unlessRemote = 'because of insecure (or, to give every machine full access, insecure-remote)';

/** @param values the settings that are valid by themselves */
export function contradictions(values: Partial<Configuration>): Contradiction[] {
  return [timing, security, addresses, external, http, kafka, tokens, bucket].flatMap((check) => check(values));
}

function timing(values: Partial<Configuration>): Contradiction[] {
  const { 'raft.election-timeout': electionTimeoutMs = Number.POSITIVE_INFINITY, 'raft.heartbeat': heartbeatMs = 0 } =
    values;
  if (heartbeatMs * 2 <= electionTimeoutMs) return [];
  const max = quantityText(electionTimeoutMs / 2, timeUnits);
  return [{ path: 'raft.heartbeat', expected: `at most half of raft.election-timeout, which is ${max}` }];
}

function security(values: Partial<Configuration>): Contradiction[] {
  const { insecure, listen, advertise, 'node-id': nodeId, 'gossip.keyring': keyring } = values;
  const isLocal = listen === undefined || isLoopback(listen.host);
  const isToldLocal = advertise === undefined || !isIp(advertise) || isLoopback(advertise.host);
  const found: Contradiction[] = [];
  if (values['insecure-remote'] && !insecure) {
    found.push({ path: 'insecure-remote', expected: 'insecure, too: without it the setting has no effect' });
  }
  if (insecure) {
    for (const path of ['tls.ca', 'tls.cert', 'tls.key', 'tls.crl', 'acl.policy', 'acl.model'] as const) {
      if (values[path] !== undefined)
        found.push({ path, expected: 'no value together with insecure: remove one of the two' });
    }
    if (nodeId === undefined)
      found.push({ path: 'node-id', expected: 'an id, because there is no certificate to take it from' });
    if (values['insecure-remote']) return found;
    if (!isLocal)
      found.push({ path: 'listen', expected: `a loopback address, such as 127.0.0.1:7654, ${unlessRemote}` });
    else if (!isToldLocal && keyring === undefined) {
      found.push({ path: 'advertise', expected: `a loopback address or a name, ${unlessRemote}` });
    }
    return found;
  }
  for (const path of ['tls.ca', 'tls.cert', 'tls.key', 'acl.policy'] as const) {
    if (values[path] !== undefined) continue;
    found.push({
      path,
      expected: 'a file: nodes need mutual TLS and access control (or, to try it out on loopback, --insecure)',
    });
  }
  if (!(isLocal && isToldLocal) && keyring === undefined) {
    found.push({ path: 'gossip.keyring', expected: 'a file: gossip between machines must be encrypted' });
  }
  return found;
}

function addresses(values: Partial<Configuration>): Contradiction[] {
  const { listen, advertise, 'admin-addr': adminAddr, insecure } = values;
  if (listen === undefined || (insecure && !values['insecure-remote'] && !isLoopback(listen.host))) return [];
  const found: Contradiction[] = [];
  if (isWildcard(listen.host) && (advertise === undefined || isWildcard(advertise.host))) {
    const why = 'listen stands for all addresses of this machine';
    found.push({ path: 'advertise', expected: `the address or name that other nodes connect to, because ${why}` });
  } else if (advertise !== undefined && isWildcard(advertise.host)) {
    found.push({ path: 'advertise', expected: 'an address that other nodes can connect to' });
  } else if (advertise !== undefined && !canReach(listen, advertise)) {
    found.push({ path: 'advertise', expected: `an IPv${isIpv6(listen) ? 6 : 4} address, as listen has` });
  }
  if (adminAddr !== undefined && isSamePort(listen, adminAddr)) {
    found.push({ path: 'admin-addr', expected: `another port than listen, which has ${addressText(listen)}` });
  }
  return found;
}

function external(values: Partial<Configuration>): Contradiction[] {
  const { 'external.listen': outside, 'external.advertise': advertise, insecure } = values;
  if (outside === undefined) {
    if (advertise === undefined) return [];
    return [
      { path: 'external.listen', expected: 'an address, such as 0.0.0.0:7657, because external.advertise is set' },
    ];
  }
  if (insecure && !values['insecure-remote'] && !isLoopback(outside.host)) {
    return [{ path: 'external.listen', expected: `a loopback address, such as 127.0.0.1:7657, ${unlessRemote}` }];
  }
  const found: Contradiction[] = [];
  if (isWildcard((advertise ?? outside).host)) {
    const expected = 'the address or name that clients outside connect to, one for each node';
    found.push({ path: 'external.advertise', expected });
  }
  for (const path of ['listen', 'admin-addr'] as const) {
    const used = values[path];
    if (used === undefined || !isSamePort(outside, used)) continue;
    found.push({ path: 'external.listen', expected: `another port than ${path}, which has ${addressText(used)}` });
  }
  return found;
}

function http(values: Partial<Configuration>): Contradiction[] {
  const { 'http.addr': at, 'http.tls-cert': certificate, 'http.tls-key': key, insecure } = values;
  const found: Contradiction[] = [];
  if (at === undefined && (certificate ?? key) !== undefined) {
    found.push({ path: 'http.addr', expected: 'an address, such as 0.0.0.0:7656, because of http.tls-cert' });
  }
  if (certificate !== undefined && key === undefined) {
    found.push({ path: 'http.tls-key', expected: 'the private key of http.tls-cert' });
  }
  if (key !== undefined && certificate === undefined) {
    found.push({ path: 'http.tls-cert', expected: 'the certificate of http.tls-key' });
  }
  if (at === undefined) return found;
  if (insecure && !values['insecure-remote'] && !isLoopback(at.host)) {
    found.push({ path: 'http.addr', expected: `a loopback address, such as 127.0.0.1:7656, ${unlessRemote}` });
  }
  for (const path of ['listen', 'admin-addr', 'external.listen'] as const) {
    const used = values[path];
    if (used === undefined || !isSamePort(at, used)) continue;
    found.push({ path: 'http.addr', expected: `another port than ${path}, which has ${addressText(used)}` });
  }
  return found;
}

function kafka(values: Partial<Configuration>): Contradiction[] {
  return Object.values(kafkaSides).flatMap((side): Contradiction[] => {
    const { listen: path, advertise } = side;
    const at = values[path];
    if (at === undefined) {
      const expected = `an address, such as 0.0.0.0:9092, because ${advertise} is set`;
      return values[advertise] === undefined ? [] : [{ path, expected }];
    }
    if (values.insecure && !values['insecure-remote'] && !isLoopback(at.host)) {
      return [{ path, expected: `a loopback address, such as 127.0.0.1:9092, ${unlessRemote}` }];
    }
    const found: Contradiction[] = [];
    if (isWildcard(kafkaAddressOf(side, values, at.port).host)) {
      found.push({
        path: advertise,
        expected: "the address or name that Kafka's clients connect to, one for each node",
      });
    }
    for (const other of ['listen', 'admin-addr', 'external.listen', 'http.addr', 'kafka.listen'] as const) {
      const used = values[other];
      if (other === path || used === undefined || !isSamePort(at, used)) continue;
      found.push({ path, expected: `another port than ${other}, which has ${addressText(used)}` });
    }
    return found;
  });
}

/** Without issuer and audience, tokens of other services would be accepted. */
function tokens(values: Partial<Configuration>): Contradiction[] {
  if (values['http.token-ca'] !== undefined && !/^https:/i.test(values['http.token-jwks'] ?? '')) {
    return [{ path: 'http.token-jwks', expected: 'a URL that begins with https://, because http.token-ca is set' }];
  }
  const paths = ['http.token-jwks', 'http.token-issuer', 'http.token-audience'] as const;
  const given = paths.find((path) => values[path] !== undefined);
  if (given === undefined) return [];
  return paths
    .filter((path) => values[path] === undefined)
    .map((path) => ({ path, expected: `a value, because ${given} is set` }));
}

function bucket(values: Partial<Configuration>): Contradiction[] {
  const found: Contradiction[] = [];
  if (values['s3.credentials'] === 'aws' && values['s3.credentials-file'] !== undefined) {
    found.push({ path: 's3.credentials-file', expected: 'no value if s3.credentials is aws: remove one of the two' });
  }
  if (values['s3.kms-key'] !== undefined && values['s3.encryption'] !== 'aws:kms') {
    found.push({ path: 's3.encryption', expected: 'aws:kms, because s3.kms-key is set' });
  }
  return found;
}

/** The wildcard of IPv6 accepts IPv4, too. */
function canReach(listen: Address, advertise: Address): boolean {
  if (!isIp(listen) || !isIp(advertise)) return true;
  return isIpv6(listen) === isIpv6(advertise) || (isIpv6(listen) && isWildcard(listen.host));
}

function isIpv6({ host }: Address): boolean {
  return host.includes(':');
}

function isSamePort(one: Address, other: Address): boolean {
  if (one.port === 0 || one.port !== other.port) return false;
  const host = (address: Address): string => (address.host === 'localhost' ? '127.0.0.1' : address.host);
  return host(one) === host(other) || isWildcard(one.host) || isWildcard(other.host);
}
