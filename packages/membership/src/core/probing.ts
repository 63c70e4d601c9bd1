import { hearNews, watchForStalls } from './news.js';
import type { Message, News } from './packet.js';
import { askingBytes, type Recipient, type Relay } from './probe.js';
import { isLive, type Peer } from './roster.js';
import { aliveNews, type Swim } from './swim.js';

/** Probes the next member. */
export function startProbe(swim: Swim): void {
  if (swim.isLeaving) return;
  const heardMs = (name: string): number | undefined => {
    const peer = swim.roster.get(name);
    const isWanted = name !== swim.settings.name && peer !== undefined && isLive(peer);
    return isWanted ? swim.roster.heardMs(name) : undefined;
  };
  const all = (): Iterable<string> => [...swim.roster.values()].map(({ name }) => name);
  const name = swim.ring.next(all, heardMs);
  if (name === undefined) swim.remindIn(swim.settings.probeIntervalMs, { kind: 'probe' });
  else probe(swim, swim.roster.get(name)!, false);
}

function probe(swim: Swim, target: Peer, isRepeated: boolean): void {
  const { awareness, settings } = swim;
  const seq = swim.nextSeq();
  // Both times grow with the health multiplier (Lifeguard §IV-A, LHA-Probe).
  const intervalMs = awareness.scale(settings.probeIntervalMs);
  const endsMs = swim.nowMs + intervalMs;
  const { name, incarnation } = target;
  swim.probe = { seq, target: name, incarnation, endsMs, isRepeated, helpers: [], nacks: new Set(), isAcked: false };
  swim.counters.probes += 1;
  // The target may have missed this member's join. The news usually fits into the padding.
  swim.send(target, [...pingOf(swim, target, seq), aliveNews(swim.self)], undefined, askingBytes);
  swim.remindIn(awareness.scale(settings.probeTimeoutMs), { kind: 'probe-timeout', seq });
  swim.remindIn(intervalMs, { kind: 'probe-end', seq });
}

/**
 * A ping, and the suspicion of its target if there is one. Only the suspect can refute that, so it
 * hears of it first (Lifeguard §IV-C).
 */
function pingOf(swim: Swim, target: Peer, seq: number): Message[] {
  const isTold = target.status === 'suspect' && swim.settings.isLifeguardOn;
  return isTold ? [{ kind: 'ping', seq }, suspicionOf(swim, target)] : [{ kind: 'ping', seq }];
}

/**
 * There was no direct answer yet. Ask other members to probe the target, and try a stream in case
 * only packets are lost.
 */
export function probeTimeout(swim: Swim, seq: number): void {
  const under = swim.probe;
  if (under === undefined || under.seq !== seq || under.isAcked) return;
  const target = swim.roster.get(under.target);
  if (target === undefined || !isLive(target)) return;
  const isHelper = (peer: Peer): boolean =>
    peer.status === 'alive' && peer.name !== swim.settings.name && peer.name !== under.target;
  const helpers = swim.roster.draw(swim.settings.indirectChecks, swim.random, isHelper);
  swim.probe = { ...under, helpers: helpers.map(({ name }) => name) };
  for (const helper of helpers) {
    swim.send(helper, [{ kind: 'indirect-ping', seq, target: under.target }], undefined, askingBytes);
  }
  watchForStalls(swim);
  const leftMs = Math.max(1, under.endsMs - swim.nowMs);
  swim.ask(target.address, { kind: 'ping', to: under.target }, { kind: 'probe', seq }, leftMs);
}

/**
 * The probe's time is over. A target that has not answered becomes a suspect, and the next probe
 * starts.
 */
export function probeEnd(swim: Swim, seq: number, isLate: boolean): void {
  const ended = swim.probe;
  if (ended === undefined || ended.seq !== seq) return;
  swim.probe = undefined;
  const target = swim.roster.get(ended.target);
  // News with a higher incarnation, as after a restart, is an answer too.
  const isAnswered = ended.isAcked || (target !== undefined && target.incarnation > ended.incarnation);
  if (isAnswered || target === undefined || !isLive(target) || swim.isLeaving) {
    startProbe(swim);
    return;
  }
  if (isLate && !ended.isRepeated) {
    // The answer may be waiting in a socket that this process has not read yet.
    probe(swim, target, true);
    return;
  }
  swim.counters.probesFailed += 1;
  // Helpers that do not answer say more about this member's own health than about the target's
  // (memberlist, state.go).
  const { helpers, nacks } = ended;
  swim.awareness.apply(helpers.length > 0 ? helpers.length - nacks.size : 1);
  hearNews(swim, suspicionOf(swim, target));
  startProbe(swim);
}

/** The target answered: directly or through another member. */
export function probeAcked(swim: Swim, seq: number, by: string): boolean {
  const under = swim.probe;
  if (under === undefined || under.seq !== seq || (by !== under.target && !under.helpers.includes(by))) return false;
  if (!under.isAcked) {
    swim.probe = { ...under, isAcked: true };
    swim.awareness.apply(-1);
    if (by !== under.target) swim.counters.probesSavedByOthers += 1;
  }
  return true;
}

/** A stream reached the target: packets are lost or late. */
export function probeAnswered(swim: Swim, seq: number): void {
  const under = swim.probe;
  if (under === undefined || under.seq !== seq || under.isAcked) return;
  swim.counters.probesSavedByStream += 1;
  probeAcked(swim, seq, under.target);
}

export function probeNacked(swim: Swim, seq: number, by: string): boolean {
  const under = swim.probe;
  if (under === undefined || under.seq !== seq || !under.helpers.includes(by)) return false;
  swim.probe = { ...under, nacks: new Set(under.nacks).add(by) };
  return true;
}

/** This member's own suspicion of another member. */
function suspicionOf(swim: Swim, { name, incarnation }: Peer): Extract<News, { kind: 'suspect' }> {
  return { kind: 'suspect', about: name, incarnation, from: swim.settings.name };
}

/**
 * Share of the asking member's timeout after which a nack is sent, so that it arrives in time
 * (Lifeguard §IV-A).
 */
const nackShare = 0.8;

/** Answers a ping, and fills the room that the question left with news. */
export function handlePing(swim: Swim, from: Recipient, seq: number, bytesMax: number): void {
  const messages: Message[] = [{ kind: 'ack', seq }];
  const known = swim.roster.get(from.name);
  if (known !== undefined) messages.push(...grievance(swim, known));
  swim.send(from, messages, bytesMax);
}

/** A claim about the asking member, which only it can refute. */
function grievance(swim: Swim, { name, status, incarnation }: Peer): Message[] {
  const claim = { about: name, incarnation, from: swim.settings.name };
  if (status === 'suspect') return swim.settings.isLifeguardOn ? [suspicionOf(swim, swim.roster.get(name)!)] : [];
  if (status === 'failed') return [{ kind: 'failed', ...claim }];
  return status === 'left' ? [{ kind: 'left', about: name, incarnation }] : [];
}

/**
 * Probes a member that the asking one could not reach. The request names the target and has no
 * address: otherwise it could direct packets at any host.
 */
export function handleIndirectPing(
  swim: Swim,
  asker: Recipient,
  question: { readonly seq: number; readonly target: string; readonly bytesMax: number },
): void {
  const target = swim.roster.get(question.target);
  if (target === undefined || target.name === swim.settings.name || swim.relays.size >= swim.settings.relaysMax) {
    swim.counters.overflows += target === undefined ? 0 : 1;
    sendNack(swim, { asker, ...question });
    return;
  }
  const seq = swim.nextSeq();
  swim.relays.set(seq, { asker, ...question });
  swim.send(target, pingOf(swim, target, seq), question.bytesMax, question.bytesMax);
  const { probeTimeoutMs, probeIntervalMs } = swim.settings;
  // The asking member has already waited for a probe timeout.
  const askerMs = Math.min(probeTimeoutMs, probeIntervalMs - probeTimeoutMs);
  swim.remindIn(nackShare * askerMs, { kind: 'relay-nack', seq });
  swim.remindIn(probeIntervalMs, { kind: 'relay-end', seq });
}

/** The target answered: report it to the asking member. */
export function relayAcked(swim: Swim, seq: number, by: string): boolean {
  const relay = swim.relays.get(seq);
  if (relay === undefined || relay.target !== by) return false;
  swim.relays.delete(seq);
  swim.send(relay.asker, [{ kind: 'ack', seq: relay.seq }], relay.bytesMax);
  return true;
}

export function relayNack(swim: Swim, seq: number): void {
  const relay = swim.relays.get(seq);
  if (relay !== undefined) sendNack(swim, relay);
}

function sendNack(swim: Swim, { asker, seq, bytesMax }: Relay): void {
  if (swim.settings.isLifeguardOn) swim.send(asker, [{ kind: 'nack', seq }], bytesMax);
}
