import type { ChannelCredentials, Handlers } from '@commitlog/api';
import type { membershipV1, peerV1 } from '@commitlog/api/peer';
import { type DataDirectory, newId } from '../identity/data-directory.js';
import { FormerPeers } from '../members/former-peers.js';
import { introduce } from '../members/newcomer.js';
import { knownIdentity, type SettleComponents, type SettleInit, settleIdentity } from '../members/settle-identity.js';
import { identify } from '../peers/identify.js';

export interface JoiningInit extends Omit<SettleInit, 'storageId' | 'advertised'> {
  /** How long a node with `bootstrap` listens for former peers. */
  readonly bootstrapWaitMs: number;
}

/** How a new node answers other nodes until it is open. */
export interface NewcomerHandlers {
  readonly identify: Handlers<typeof membershipV1.MembershipServiceDefinition>['identify'];
  /** Takes the handshake of a Raft connection, which the server then refuses. */
  readonly hear: (handshake: peerV1.Handshake) => void;
}

export interface JoiningComponents extends Omit<SettleComponents, 'identify' | 'waitForFormerPeers'> {
  readonly directory: DataDirectory;
  readonly credentials: ChannelCredentials;
  /** Starts the server. */
  readonly serve: (handlers: NewcomerHandlers) => Promise<void>;
  /** Where other nodes reach that server, as `host:port`. */
  readonly address: () => string;
}

/** How long to wait for a node to respond before a cluster is created or joined. */
const identifyMs = 1000;

/**
 * Joins or creates a cluster if the directory is new. New nodes ask each other whether there is
 * one, so they serve from here on. A node that belongs to a cluster serves only when its log is
 * open, because clients should use other nodes until then.
 */
export async function joinIfNew(init: JoiningInit, components: JoiningComponents): Promise<void> {
  const { directory, credentials, serve, address, random } = components;
  if (knownIdentity(directory, init) !== undefined) return;
  const storageId = newId(random);
  const newcomer = (): SettleInit => ({ ...init, storageId, advertised: address() });
  const formerPeers = new FormerPeers(components);
  await serve({
    identify: (request, context) => introduce(request, context, newcomer(), directory),
    hear: (handshake) => formerPeers.hear(handshake),
  });
  await settleIdentity(directory, newcomer(), {
    ...components,
    identify: (target, self) => identify({ target, self, timeoutMs: identifyMs }, { credentials }),
    waitForFormerPeers: () => formerPeers.waitForSilence(init.bootstrapWaitMs),
  });
}
