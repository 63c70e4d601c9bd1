import { type Address, type Random, randomBelow } from '@commitlog/runtime';
import { allStates, catchUp } from './asking.js';
import type { CoreTimer, Counters, Effect, Input } from './effect.js';
import { decodeExchange, encodeExchange } from './exchange.js';
import { endLeave, gossip, leaveAnswered, maybeEndLeave, startLeave } from './gossip.js';
import { continueJoins, hearStates, joinAnswered, lostPlaces, pushPullTimer, reconnect, startJoin } from './joining.js';
import type { Member } from './member.js';
import { hearNews, hearOwnWord, suspicionTimer, watchTimer } from './news.js';
import { decodePacket, encodeMessage, type Message, type News, type Packet } from './packet.js';
import type { Recipient } from './probe.js';
import {
  handleIndirectPing,
  handlePing,
  probeAcked,
  probeAnswered,
  probeEnd,
  probeNacked,
  probeTimeout,
  relayAcked,
  relayNack,
  startProbe,
} from './probing.js';
import { announce, setAddress, setTags } from './refutation.js';
import { isLive, type Peer } from './roster.js';
import { type CoreSettings, checkSettings } from './settings.js';
import { memberOf, Swim } from './swim.js';
import { reap, tombstones } from './tombstones.js';

/** Number of items that a core holds. Each has a limit. */
export interface Held {
  readonly members: number;
  readonly tombstones: number;
  readonly broadcasts: number;
  readonly suspicions: number;
  readonly relays: number;
  readonly asks: number;
  /** Names in the current probe round. */
  readonly turns: number;
}

/**
 * One member as a synchronous state machine. Packets, answers, timers and requests go in with the
 * time at which they happened; packets, questions, timers and events come out. It contains no
 * clock, timer, socket or promise, and random numbers are injected.
 */
export class MembershipCore {
  readonly #swim: Swim;

  /** @throws MembershipError if a setting is invalid */
  constructor(settings: CoreSettings, components: { readonly random: Random }) {
    checkSettings(settings);
    this.#swim = new Swim(settings, components.random);
  }

  /**
   * Handles one input and returns the effects to carry out, in order. Not reentrant.
   *
   * @param nowMs time of a monotonic clock, in ms
   */
  step(input: Input, nowMs: number): Effect[] {
    const swim = this.#swim;
    swim.nowMs = nowMs;
    swim.corrections = [];
    if (swim.stalls.ran(nowMs)) swim.counters.stalls += 1;
    apply(swim, input);
    return swim.takeEffects();
  }

  get self(): Member {
    return this.#memberOf(this.#swim.self);
  }

  /** All known members, including those that failed or left and are still remembered. */
  members(): Member[] {
    return [...this.#swim.roster.values()].map((peer) => this.#memberOf(peer));
  }

  member(name: string): Member | undefined {
    const peer = this.#swim.roster.get(name);
    return peer === undefined ? undefined : this.#memberOf(peer);
  }

  /**
   * Addresses at which to look for the others after a restart: those of live members, and the last
   * known ones of lost members.
   */
  contacts(): Address[] {
    const { roster, settings } = this.#swim;
    const live = [...roster.values()].filter((peer) => isLive(peer) && peer.name !== settings.name);
    return [...live.map(({ address }) => address), ...lostPlaces(this.#swim)];
  }

  /** Lifeguard's local health multiplier: 0 when healthy. */
  get healthScore(): number {
    return this.#swim.awareness.score;
  }

  get counters(): Readonly<Counters> {
    return this.#swim.counters;
  }

  get held(): Held {
    const { roster, broadcasts, suspicions, relays, asks, ring } = this.#swim;
    return {
      members: roster.live,
      tombstones: tombstones(this.#swim),
      broadcasts: broadcasts.size,
      suspicions: suspicions.size,
      relays: relays.size,
      asks: asks.size,
      turns: ring.size,
    };
  }

  /** This member's own new tags and address apply here at once, before they are sent. */
  #memberOf(peer: Peer): Member {
    const { self, selfToTell } = this.#swim;
    return memberOf(peer === self && selfToTell !== undefined ? { ...peer, ...selfToTell } : peer);
  }
}

function apply(swim: Swim, input: Input): void {
  switch (input.kind) {
    case 'start':
      start(swim, input.contacts);
      break;
    case 'packet':
      handlePacket(swim, input.from, input.bytes);
      break;
    case 'asked':
      handleAsked(swim, input.id, input.bytes);
      break;
    case 'answered':
      handleAnswered(swim, input.id, input.bytes);
      break;
    case 'timer':
      handleTimer(swim, input.timer);
      break;
    case 'join':
      startJoin(swim, input.join, input.addresses);
      break;
    case 'set-tags':
      setTags(swim, input.tags);
      break;
    case 'set-address':
      setAddress(swim, input.address);
      break;
    case 'leave':
      startLeave(swim);
  }
}

function start(swim: Swim, contacts: readonly Address[]): void {
  const { settings, random } = swim;
  for (const contact of contacts) swim.contacts.add(contact, swim.nowMs);
  // Spread the timers of members that start at the same moment.
  const within = (ms: number): number => randomBelow(random, Math.ceil(ms));
  swim.remindIn(within(settings.probeIntervalMs), { kind: 'probe' });
  swim.remindIn(within(settings.pushPullIntervalMs), { kind: 'push-pull' });
  announce(swim, swim.self);
  reconnect(swim);
  reap(swim);
}

function handlePacket(swim: Swim, address: Address, bytes: Uint8Array): void {
  const packet = decodePacket(bytes);
  // An answer may be as long as its question. With two questions in one packet the answers would be
  // longer than what was received.
  if (packet === undefined || packet.messages.filter(isQuestion).length > 1) {
    swim.counters.malformed += 1;
    return;
  }
  if (packet.to !== swim.settings.name || packet.from === swim.settings.name) {
    swim.counters.misaddressed += 1;
    return;
  }
  swim.roster.hear(packet.from, swim.nowMs);
  hearOwnWord(swim, packet.from, packet.incarnation);
  const from = { name: packet.from, address };
  // Handle news first, so that the answer contains the result.
  for (const message of packet.messages) {
    if ('about' in message) hearNews(swim, message, isOwnNews(message, packet));
  }
  catchUp(swim, packet.from, packet.incarnation);
  for (const message of packet.messages) if (!('about' in message)) handleProbing(swim, from, message, bytes.length);
  // An answer already contains the corrections.
  if (!packet.messages.some(isQuestion)) sendCorrections(swim, from, bytes.length);
}

/**
 * Sends corrections directly to the member that sent outdated news. They are never longer than the
 * packet that they answer.
 */
function sendCorrections(swim: Swim, to: Recipient, bytesMax: number): void {
  const packet = swim.packetTo(to.name, bytesMax);
  for (const news of swim.corrections) packet.add(encodeMessage(news));
  // If there is no room for this member's own state, an empty packet with its incarnation makes the
  // other member ask.
  const isAboutSelf = swim.corrections.some(({ about }) => about === swim.settings.name);
  if (!packet.isEmpty || isAboutSelf) swim.emit({ kind: 'send', to: to.address, bytes: packet.bytes() });
}

function isQuestion({ kind }: Message): boolean {
  return kind === 'ping' || kind === 'indirect-ping';
}

/** Whether the news is the sender's own statement about itself. */
function isOwnNews(news: News, { from, incarnation }: Packet): boolean {
  const isSaying = news.kind === 'alive' || news.kind === 'left';
  return isSaying && news.about === from && news.incarnation === incarnation;
}

function handleProbing(
  swim: Swim,
  from: Recipient,
  message: Exclude<Message, { about: string }>,
  bytesMax: number,
): void {
  const { seq } = message;
  switch (message.kind) {
    case 'ping':
      handlePing(swim, from, seq, bytesMax);
      return;
    case 'indirect-ping':
      handleIndirectPing(swim, from, { seq, target: message.target, bytesMax });
      return;
    case 'ack':
      if (!probeAcked(swim, seq, from.name) && !relayAcked(swim, seq, from.name)) swim.counters.unexpected += 1;
      return;
    case 'nack':
      if (!probeNacked(swim, seq, from.name)) swim.counters.unexpected += 1;
  }
}

function handleAsked(swim: Swim, id: number, bytes: Uint8Array): void {
  const { membersMax, tombstonesMax, name } = swim.settings;
  const question = decodeExchange(bytes, membersMax + tombstonesMax);
  if (question?.kind === 'ping') {
    if (question.to === name) swim.emit({ kind: 'respond', id, bytes: encodeExchange({ kind: 'pong' }) });
    else swim.counters.misaddressed += 1;
  } else if (question?.kind === 'push-pull') {
    // Collect the state before adding the other member's: it already knows its own.
    const answer = allStates(swim);
    hearStates(swim, question.from, question.states);
    swim.emit({ kind: 'respond', id, bytes: encodeExchange(answer) });
  } else swim.counters.malformed += 1;
}

function handleAnswered(swim: Swim, id: number, bytes: Uint8Array | undefined): void {
  const purpose = swim.asks.get(id);
  if (purpose === undefined) return;
  swim.asks.delete(id);
  const { membersMax, tombstonesMax } = swim.settings;
  const answer = bytes === undefined ? undefined : decodeExchange(bytes, membersMax + tombstonesMax);
  if (bytes !== undefined && answer === undefined) swim.counters.malformed += 1;
  if (purpose.kind === 'probe') {
    if (answer?.kind === 'pong') probeAnswered(swim, purpose.seq);
    // The probe no longer occupies a request slot, which a waiting join may use.
    continueJoins(swim);
    return;
  }
  const isReached = answer?.kind === 'push-pull' && answer.from !== swim.settings.name;
  if (purpose.kind === 'leave') {
    leaveAnswered(swim, isReached);
    return;
  }
  if (isReached) hearStates(swim, answer.from, answer.states);
  if (purpose.join !== undefined) joinAnswered(swim, purpose.join, isReached);
  continueJoins(swim);
}

function handleTimer(swim: Swim, timer: CoreTimer): void {
  if (swim.stalls.ranTimer(timer.dueMs, swim.nowMs)) swim.counters.stalls += 1;
  const isLate = swim.stalls.hasJustEnded(swim.nowMs);
  switch (timer.kind) {
    case 'probe':
      startProbe(swim);
      break;
    case 'probe-timeout':
      probeTimeout(swim, timer.seq);
      break;
    case 'probe-end':
      probeEnd(swim, timer.seq, isLate);
      break;
    case 'relay-nack':
      relayNack(swim, timer.seq);
      break;
    case 'relay-end':
      swim.relays.delete(timer.seq);
      break;
    case 'suspicion':
      // Otherwise an earlier timer has replaced this one.
      if (swim.suspicionsDueMs === timer.dueMs) suspicionTimer(swim, isLate);
      break;
    case 'watch':
      watchTimer(swim);
      break;
    case 'gossip':
      gossip(swim);
      maybeEndLeave(swim);
      break;
    case 'push-pull':
      pushPullTimer(swim);
      break;
    case 'reconnect':
      reconnect(swim);
      break;
    case 'reap':
      reap(swim);
      break;
    case 'leave':
      endLeave(swim);
  }
}
