import { Buffer } from 'node:buffer';
import { askSeldom } from './asking.js';
import { isLeap } from './member.js';
import { encodeMessage, type News, payloadBytesMax } from './packet.js';
import { askingBytes } from './probe.js';
import { maybeRefute } from './refutation.js';
import { isLive, type Peer } from './roster.js';
import { Suspicion, suspicionTimes } from './suspicion.js';
import { aliveNews, type Swim } from './swim.js';
import { decodeTags } from './tags.js';
import { bury } from './tombstones.js';

type Of<Kind extends News['kind']> = Extract<News, { kind: Kind }>;

/**
 * Applies news about a member if its incarnation is higher than the known one, or equal and its
 * status is worse: alive, suspect, failed, left, in this order (SWIM §4.2). All members use this
 * rule, so they converge regardless of the order in which news arrives.
 *
 * @param isOwn whether the news comes from the member that it is about. Then its incarnation is not
 * limited
 */
export function hearNews(swim: Swim, news: News, isOwn = false): void {
  if (news.about === swim.settings.name) {
    maybeRefute(swim, news);
    return;
  }
  const known = swim.roster.get(news.about);
  if (known === undefined) {
    // Only `alive` news introduces a member. Otherwise tombstones would circulate forever.
    if (news.kind === 'alive') hearAlive(swim, news, undefined);
    return;
  }
  if (isRefuted(news, known)) {
    tellAgain(swim, known);
    return;
  }
  if (news.incarnation < known.incarnation) return;
  if (!isOwn && isLeap(news.kind === 'alive' ? news.incarnation : news.incarnation + 1, known.incarnation)) {
    swim.counters.leaps += 1;
    return;
  }
  switch (news.kind) {
    case 'alive':
      hearAlive(swim, news, known);
      break;
    case 'suspect':
      hearSuspect(swim, news, known);
      break;
    case 'failed':
    case 'left':
      hearGone(swim, news, known);
  }
}

/** Whether the target has already answered this claim, with a higher incarnation or by leaving. */
function isRefuted({ kind, incarnation }: News, known: Peer): boolean {
  if (kind !== 'suspect' && kind !== 'failed') return false;
  return known.status === 'left' ? incarnation <= known.incarnation : isLive(known) && incarnation < known.incarnation;
}

/**
 * Another member missed this news: gossip reaches nearly all members, not all. Send it again before
 * that member declares the target failed.
 */
function tellAgain(swim: Swim, known: Peer): void {
  const { name: about, incarnation, status } = known;
  swim.correct(status === 'left' ? { kind: 'left', about, incarnation } : aliveNews(known));
}

function hearAlive(swim: Swim, news: Of<'alive'>, known: Peer | undefined): void {
  if (news.incarnation === known?.incarnation) {
    // Two processes were started from the same saved state, with the same incarnation. Exchange
    // state with it: then it raises its incarnation.
    if (isLive(known) && !isSame(known, news)) askSeldom(swim, news.address);
    return;
  }
  if (!hasRoomFor(swim, known)) return;
  const tags = decodeTags(news.tagBytes);
  if (tags === undefined) {
    swim.counters.malformed += 1;
    return;
  }
  const { about: name, incarnation, address, tagBytes } = news;
  comeAlive(swim, known, { name, address, tags, tagBytes, incarnation, status: 'alive', changedMs: swim.nowMs });
  swim.tell(news);
}

function hearSuspect(swim: Swim, news: Of<'suspect'>, known: Peer): void {
  // The member was alive since then, which other news will report with its tags and address.
  if (!isLive(known)) return;
  const isNew = known.status === 'alive' || news.incarnation > known.incarnation;
  if (isNew) addSuspicion(swim, news, known);
  else confirmSuspicion(swim, news);
}

function hearGone(swim: Swim, news: Of<'failed' | 'left'>, known: Peer): void {
  if (known.status === news.kind) {
    if (news.incarnation > known.incarnation) swim.roster.set({ ...known, incarnation: news.incarnation });
    return;
  }
  // If a member fails after it had left, it has returned in between, with a higher incarnation.
  bury(swim, { ...known, incarnation: news.incarnation, status: news.kind });
  swim.tell(news);
}

/**
 * Handles the incarnation that a member reports about itself. If it is far below the known one, the
 * known one was never the member's own, and the member's report wins (see `isLeap`).
 */
export function hearOwnWord(swim: Swim, name: string, incarnation: number): void {
  const known = swim.roster.get(name);
  if (known === undefined || name === swim.settings.name || !isLeap(known.incarnation + 1, incarnation)) return;
  swim.counters.leaps += 1;
  if (!hasRoomFor(swim, known)) return;
  const peer: Peer = { ...known, incarnation, status: 'alive', changedMs: swim.nowMs };
  comeAlive(swim, known, peer);
  swim.tell(aliveNews(peer));
}

function hasRoomFor(swim: Swim, known: Peer | undefined): boolean {
  if ((known !== undefined && isLive(known)) || swim.roster.live < swim.settings.membersMax) return true;
  swim.counters.overflows += 1;
  return false;
}

/** Marks the member as alive. */
function comeAlive(swim: Swim, known: Peer | undefined, peer: Peer): void {
  swim.roster.set(peer);
  swim.suspicions.delete(peer.name);
  if (known === undefined || !isLive(known)) {
    swim.ring.add(peer.name);
    swim.report('joined', peer);
  } else if (known.status === 'suspect' || !isSame(known, peer)) swim.report('updated', peer);
}

type Described = Pick<Peer, 'address' | 'tagBytes'>;

function isSame(one: Described, other: Described): boolean {
  const isSamePlace = one.address.host === other.address.host && one.address.port === other.address.port;
  return isSamePlace && Buffer.compare(one.tagBytes, other.tagBytes) === 0;
}

type SuspectNews = Extract<News, { kind: 'suspect' }>;

/** Starts a suspicion, this member's own or another's. A higher incarnation restarts it. */
function addSuspicion(swim: Swim, news: SuspectNews, known: Peer): void {
  const times = suspicionTimes(swim.settings, swim.roster.live);
  const suspicion = new Suspicion(news, times, swim.nowMs);
  const peer: Peer = { ...known, incarnation: news.incarnation, status: 'suspect', changedMs: swim.nowMs };
  swim.roster.set(peer);
  swim.suspicions.set(peer.name, suspicion);
  watchForStalls(swim);
  if (known.status !== 'suspect') swim.report('suspected', peer);
  swim.tell(news);
  remindWhenDue(swim, suspicion);
}

/**
 * Another member has the same suspicion. Forward it, so that confirmations spread as fast as the
 * suspicion (Lifeguard §IV-B).
 */
function confirmSuspicion(swim: Swim, news: SuspectNews): void {
  const suspicion = swim.suspicions.get(news.about);
  if (suspicion === undefined || !suspicion.confirm(news.from)) return;
  swim.tell(news);
  remindWhenDue(swim, suspicion);
}

/** A suspicion has reached its deadline, unless that was extended. */
export function suspicionTimer(swim: Swim, isLate: boolean): void {
  swim.suspicionsDueMs = Number.POSITIVE_INFINITY;
  for (const [about, suspicion] of swim.suspicions) {
    if (swim.nowMs >= suspicion.dueMs) decide(swim, about, suspicion, isLate);
  }
  let next: Suspicion | undefined;
  for (const suspicion of swim.suspicions.values()) {
    if (next === undefined || suspicion.dueMs < next.dueMs) next = suspicion;
  }
  if (next !== undefined) remindWhenDue(swim, next);
}

function decide(swim: Swim, about: string, suspicion: Suspicion, isLate: boolean): void {
  if (!suspicion.isLastCalled) callLast(swim, about, suspicion);
  else if (isLate && !suspicion.hasWaited) {
    // This process was paused, so the answer may be waiting in an unread socket. Extend the
    // deadline once only, or no member would ever fail.
    suspicion.hasWaited = true;
    callLast(swim, about, suspicion);
  } else {
    const { incarnation } = suspicion;
    bury(swim, { ...swim.roster.get(about)!, status: 'failed' });
    swim.tell({ kind: 'failed', about, incarnation, from: swim.settings.name });
  }
}

/**
 * Gossip reaches nearly all members, not all. This member may have missed the refutation or the
 * leave. So before it declares the suspect failed, it sends the suspicion again to the suspect and
 * some others, and any member that knows better answers.
 */
function callLast(swim: Swim, about: string, suspicion: Suspicion): void {
  suspicion.callLast(swim.nowMs);
  const { incarnation, from } = suspicion;
  // Keep the original accuser: repeating a suspicion does not confirm it.
  const claim: SuspectNews = { kind: 'suspect', about, incarnation, from };
  swim.tell(claim);
  const { roster, random, settings } = swim;
  const isOther = ({ name, status }: Peer): boolean => status === 'alive' && name !== settings.name;
  for (const { name, address } of [roster.get(about)!, ...roster.draw(settings.gossipNodes, random, isOther)]) {
    const packet = swim.packetTo(name, payloadBytesMax);
    packet.add(encodeMessage(claim));
    packet.padTo(askingBytes);
    swim.emit({ kind: 'send', to: address, bytes: packet.bytes() });
  }
}

/** One timer serves all suspicions, so that many short ones leave no timers behind. */
function remindWhenDue(swim: Swim, { dueMs: wantedMs }: Suspicion): void {
  if (swim.suspicionsDueMs <= wantedMs) return;
  swim.suspicionsDueMs = swim.remindIn(Math.max(0, wantedMs - swim.nowMs), { kind: 'suspicion' });
}

/** Watches for pauses of this process for as long as a member may be judged by elapsed time. */
export function watchForStalls(swim: Swim): void {
  if (swim.stalls.isWatching) return;
  swim.stalls.watch(swim.nowMs, true);
  remind(swim);
}

export function watchTimer(swim: Swim): void {
  const isWaitedFor = swim.probe !== undefined && !swim.probe.isAcked;
  if (isWaitedFor || swim.suspicions.size > 0) remind(swim);
  else swim.stalls.watch(swim.nowMs, false);
}

function remind(swim: Swim): void {
  swim.remindIn(swim.settings.probeTimeoutMs / 4, { kind: 'watch' });
}
