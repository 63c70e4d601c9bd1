import { X509Certificate } from 'node:crypto';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { Revocations } from '../../src/crl/revocations.js';
import { KnownPeers } from '../../src/tls/known-peers.js';
import { Peer } from '../../src/tls/peer.js';
import { validitiesOf } from '../../src/tls/validity.js';
import {
  clientAuth,
  forgeAuthority,
  forgeBy,
  forgeList,
  forgeTwin,
  lookalikeOf,
  respelledOf,
  type Signer,
  serverAuth,
} from '../forge.js';

const read = (...pems: string[]): X509Certificate[] => pems.map((pem) => new X509Certificate(pem));
const nowMs = Date.UTC(2026, 0, 1);

let root: Signer;
let between: Signer;
let other: Signer;
let direct: string;
let below: string;

beforeAll(async () => {
  root = await forgeAuthority('root');
  other = await forgeAuthority('other');
  between = await forgeAuthority('between', root, '0a');
  direct = (await forgeBy(root, { commonNames: ['alice'], serialNumber: '0b' })).certificatePem;
  below = (await forgeBy(between, { commonNames: ['alice'], serialNumber: '0c' })).certificatePem;
});

/**
 * Checks a peer that presented these certificates when the server trusted `root`, against the CAs
 * that it trusts now.
 */
async function problem(
  presented: readonly string[],
  { accepted = [root], revoked = [], trusted = [root.certificatePem] }: Circumstances = {},
): Promise<string | undefined> {
  const authorities = read(...accepted.map((each) => (typeof each === 'string' ? each : each.certificatePem)));
  const peer = new Peer(read(...presented), read(...trusted));
  const [list] = revoked;
  const revocations = list === undefined ? Revocations.none : await Revocations.read(list, 'list', authorities);
  return peer.problem({ authorityValidities: validitiesOf(authorities), revocations }, nowMs);
}

interface Circumstances {
  readonly accepted?: readonly (Signer | string)[];
  readonly revoked?: readonly Buffer[];
  readonly trusted?: readonly string[];
}

describe('a peer', () => {
  it('is accepted with a certificate of a trusted or an intermediate CA', async () => {
    expect(await problem([direct])).toBeUndefined();
    expect(await problem([direct, root.certificatePem])).toBeUndefined();
    expect(await problem([below, between.certificatePem])).toBeUndefined();
    expect(await problem([below, direct, between.certificatePem])).toBeUndefined();
  });

  it('is refused when its certificate or an intermediate CA is revoked', async () => {
    expect(await problem([direct], { revoked: [await forgeList(root, ['0b'])] })).toMatch(/revoked/);
    const revoked = [await forgeList(root, ['0a'])];
    expect(await problem([below, between.certificatePem], { revoked })).toMatch(/revoked/);
    expect(await problem([direct], { revoked })).toBeUndefined();
  });

  it('stays revoked when it adds a certificate with the name of its CA', async () => {
    const revoked = [await forgeList(root, ['0b', '0a'])];
    const lookalikes = [
      await lookalikeOf(root.certificatePem),
      await lookalikeOf(between.certificatePem, root.certificatePem),
    ];
    expect(await problem([direct, lookalikes[0]!], { revoked })).toMatch(/revoked/);
    expect(await problem([direct, lookalikes[0]!, root.certificatePem], { revoked })).toMatch(/revoked/);
    expect(await problem([below, lookalikes[1]!, between.certificatePem], { revoked })).toMatch(/revoked/);
  });

  it('stays revoked when it adds a certificate with another encoding of the key of its CA', async () => {
    const revoked = [await forgeList(root, ['0b', '0a'])];
    const [ofRoot, ofBetween] = [await respelledOf(root.certificatePem), await respelledOf(between.certificatePem)];
    expect(await problem([direct, ofRoot], { revoked })).toMatch(/revoked/);
    expect(await problem([below, between.certificatePem, ofRoot], { revoked })).toMatch(/revoked/);
    const both = { trusted: [root.certificatePem, between.certificatePem], accepted: [root, between] };
    const ofBelow = { ...both, revoked: [await forgeList(between, ['0c'])] };
    expect(await problem([below, ofBetween], ofBelow)).toMatch(/revoked/);
  });

  it('cannot make the server verify signatures with its own keys', async () => {
    const own = read(...(await Promise.all(Array.from({ length: 9 }, () => respelledOf(root.certificatePem)))));
    const verified = own.map((certificate) => vi.spyOn(certificate, 'verify'));
    const asked = own.map((certificate) => vi.spyOn(certificate, 'publicKey', 'get'));
    new Peer([...read(direct), ...own], read(root.certificatePem));
    expect(verified.map(({ mock }) => mock.calls.length)).toEqual(own.map(() => 1));
    expect(asked.map(({ mock }) => mock.calls.length)).toEqual(own.map(() => 0));
  });

  it('is not revoked by another CA with the same serial number', async () => {
    const revoked = [await forgeList(other, ['0a', '0b', '0c'])];
    expect(await problem([direct], { accepted: [root, other], revoked })).toBeUndefined();
    expect(await problem([below, between.certificatePem], { accepted: [root, other], revoked })).toBeUndefined();
  });

  it('is refused when its CA is no longer trusted', async () => {
    const accepted = [other];
    const lookalike = await lookalikeOf(root.certificatePem, other.certificatePem);
    expect(await problem([direct], { accepted })).toMatch(/CA is not trusted/);
    expect(await problem([direct, lookalike, other.certificatePem], { accepted })).toMatch(/CA is not trusted/);
    expect(await problem([below, between.certificatePem, root.certificatePem], { accepted })).toMatch(
      /CA is not trusted/,
    );
  });

  describe('whose CA was renewed', () => {
    let old: string;
    let future: string;
    beforeAll(async () => {
      old = await forgeTwin(root, [2015, 2025]);
      future = await forgeTwin(root, [2030, 2040]);
    });

    it.each([
      ['before', (twin: string) => [twin, root.certificatePem]],
      ['behind', (twin: string) => [root.certificatePem, twin]],
    ])('is accepted with the expired certificate %s the new one', async (_, order) => {
      for (const twin of [old, future]) {
        const bundle = order(twin);
        for (const presented of [[direct], [direct, old], [below, between.certificatePem]])
          expect(await problem(presented, { accepted: bundle, trusted: bundle })).toBeUndefined();
      }
    });

    it('stays connected during the renewal', async () => {
      expect(await problem([direct], { trusted: [old], accepted: [root] })).toBeUndefined();
    });

    it('is refused when all certificates of the CA have expired', async () => {
      const circumstances = { accepted: [old], trusted: [old] };
      expect(await problem([direct], circumstances)).toBe('its certificate has expired');
      expect(await problem([below, between.certificatePem], circumstances)).toBe('its certificate has expired');
    });

    it('is refused when no certificate of the CA is valid yet', async () => {
      for (const accepted of [[future], [old, future]]) {
        const circumstances = { accepted, trusted: accepted };
        for (const presented of [[direct], [below, between.certificatePem]])
          expect(await problem(presented, circumstances)).toMatch(/is not valid yet: is the clock right/);
      }
    });

    it('is refused when an intermediate CA has expired', async () => {
      const expired = await forgeTwin(between, [2015, 2025], root);
      expect(await problem([below, expired])).toMatch(/expired/);
      expect(await problem([below, expired, between.certificatePem])).toBeUndefined();
    });

    it('is refused when any certificate of the CA is revoked', async () => {
      const bundle = [old, root.certificatePem];
      const revoked = [await forgeList(root, ['77'])];
      expect(await problem([direct], { accepted: bundle, trusted: bundle, revoked })).toMatch(/revoked/);
    });
  });

  it('is refused with an intermediate CA but no root', async () => {
    const trusted = [root.certificatePem, between.certificatePem];
    expect(await problem([below], { trusted, accepted: [root, between] })).toBeUndefined();
    expect(await problem([below], { trusted, accepted: [other, between] })).toMatch(/CA is not trusted/);
  });

  it('is refused as a node when the intermediate CA is for clients only', async () => {
    const usages = [clientAuth, serverAuth];
    const uris = ['spiffe://prod/node/n1'];
    const [forClients, forBoth] = [
      await forgeAuthority('for clients', root, '0d', [clientAuth]),
      await forgeAuthority('for both', root, '0e', usages),
    ];
    const hidden = await forgeAuthority('hidden', forClients, '0f');
    const by = async (signer: Signer, ...between: Signer[]) => {
      const node = await forgeBy(signer, { uris, usages });
      return problem([node.certificatePem, ...between.map(({ certificatePem }) => certificatePem)]);
    };
    expect(await by(forClients, forClients)).toMatch(/may only issue client certificates/);
    expect(await by(hidden, hidden, forClients)).toMatch(/may only issue client certificates/);
    expect(await by(forBoth, forBoth)).toBeUndefined();
    expect(await by(between, between)).toBeUndefined();
    expect(await by(root)).toBeUndefined();
    const client = await forgeBy(forClients, { commonNames: ['alice'] });
    expect(await problem([client.certificatePem, forClients.certificatePem])).toBeUndefined();
  });

  it('is refused with a negative serial number', async () => {
    const bytes = new X509Certificate(direct).raw.toString('latin1').replace('\x02\x01\x0b', '\x02\x01\xfb');
    const negative = Buffer.from(bytes, 'latin1');
    expect(() => new Peer([new X509Certificate(negative)], [])).toThrow(/serial number -0*5 is negative/);
  });

  it('may present at most ten certificates', () => {
    const many = read(...Array.from({ length: 11 }, () => direct));
    expect(() => new Peer(many, [])).toThrow(/presented 11 certificates, expected at most 10/);
  });
});

it('reads a known chain again only if it or the CAs have changed', () => {
  const known = new KnownPeers();
  const authorities = read(root.certificatePem);
  const problemOf = (peer: Peer) =>
    peer.problem({ authorityValidities: validitiesOf(authorities), revocations: Revocations.none }, nowMs);
  const chain = [below, between.certificatePem];
  const peer = known.peerOf(read(...chain), authorities);
  expect(problemOf(peer)).toBeUndefined();
  expect(known.peerOf(read(...chain), authorities)).toBe(peer);
  expect(problemOf(known.peerOf(read(below), authorities))).toBe('its CA is not trusted');
  expect(problemOf(known.peerOf(read(...chain), read(other.certificatePem)))).toBe('its CA is not trusted');
});
