import type { ChannelCredentials, Handlers } from '@commitlog/api';
import type { membershipV1 } from '@commitlog/api/peer';
import { type DataDirectory, newId } from '../identity/data-directory.js';
import { introduce } from '../members/newcomer.js';
import { knownIdentity, type SettleComponents, type SettleInit, settleIdentity } from '../members/settle-identity.js';
import { identify } from '../peers/identify.js';

export interface JoiningComponents extends Omit<SettleComponents, 'identify'> {
  readonly directory: DataDirectory;
  readonly credentials: ChannelCredentials;
  /** Starts the server, which answers `Identify` with this handler until the node is open. */
  readonly serve: (
    introduction: Handlers<typeof membershipV1.MembershipServiceDefinition>['identify'],
  ) => Promise<void>;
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
export async function joinIfNew(
  init: Omit<SettleInit, 'storageId' | 'advertised'>,
  components: JoiningComponents,
): Promise<void> {
  const { directory, credentials, serve, address, random } = components;
  if (knownIdentity(directory, init) !== undefined) return;
  const storageId = newId(random);
  const newcomer = (): SettleInit => ({ ...init, storageId, advertised: address() });
  await serve((request, context) => introduce(request, context, newcomer(), directory));
  await settleIdentity(directory, newcomer(), {
    ...components,
    identify: (target, self) => identify({ target, self, timeoutMs: identifyMs }, { credentials }),
  });
}
