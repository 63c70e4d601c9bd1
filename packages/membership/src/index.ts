/**
 * SWIM gossip with Lifeguard, encrypted. `Membership` is one member with sockets. The state machine
 * alone is in `@commitlog/membership/core`, its encryption in `@commitlog/membership/seal`.
 *
 * @packageDocumentation
 */
export {
  type Counters,
  type Member,
  type MemberStatus,
  MembershipError,
  type MembershipErrorCode,
  type MembershipEvent,
  type Profile,
  profiles,
  type Tags,
  tagBytesMax,
} from './core/index.js';
export { Keyring, keyBytes } from './seal/index.js';
export * from './shell/index.js';
