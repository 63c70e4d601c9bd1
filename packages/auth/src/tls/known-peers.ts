import { createHash, X509Certificate } from 'node:crypto';
import { Recent } from '../recent.js';
import { Peer } from './peer.js';

/** A cluster has fewer nodes, and a client opens its connections one soon after the other. */
const countMax = 256;

/**
 * The peers that this process has met lately. Reading their certificates takes a millisecond or
 * more, so it is done once: a client has several connections, and those to servers are checked
 * every few seconds. Trust is not remembered; that is up to {@link Peer.problem}.
 */
export class KnownPeers {
  #authorities: readonly X509Certificate[] = [];
  #peers: Recent<Peer> = new Recent(countMax);

  /**
   * @param presented certificates from the peer, its own first
   * @param authorities CA certificates with which TLS has verified the first one
   * @throws AuthError as `Peer` does
   */
  peerOf(presented: readonly { readonly raw: Uint8Array }[], authorities: readonly X509Certificate[]): Peer {
    if (authorities !== this.#authorities) {
      this.#authorities = authorities;
      this.#peers = new Recent(countMax);
    }
    const key = presented.reduce((hash, { raw }) => hash.update(raw), createHash('sha256')).digest('base64');
    const known = this.#peers.get(key);
    if (known !== undefined) return known;
    const certificates = presented.map((each) =>
      each instanceof X509Certificate ? each : new X509Certificate(each.raw),
    );
    const peer = new Peer(certificates, authorities);
    this.#peers.set(key, peer);
    return peer;
  }
}
