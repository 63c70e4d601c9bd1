/**
 * How long it takes until members know of each other what they should, on this machine, in
 * processes of their own: five encrypted members on the LAN profile; then 3 and 30, ours and, where
 * it is installed, swim-js with the settings of its README, one member overloaded.
 *
 *     npm install --prefix packages/membership/compare/swim      # once, for the comparison
 *     pnpm bench membership [--rounds N] [--json]
 *
 * With --json the last line of standard output is `{ "ours": { "joinMs", "killNoticedP99Ms",
 * "leaveKnownMs", "compared" }, "swim": { "compared" } | null }`. The first three are the worst of
 * all rounds and observers, but for the 99th percentile. Exits 1 when something was not noticed at
 * all.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { showProgress } from '../../../scripts/kit/output.js';
import { percentile } from '../../../scripts/kit/statistics.js';
import { BenchCluster } from './cluster.js';
import { type Library, nowMs } from './protocol.js';
import { isSwimInstalled } from './swim-member.js';

const withinMs = 60_000;
const overloadMs = 20_000;
let nextPort = 21_000 + (process.pid % 400) * 20;

/** Result of one library with one number of members. */
interface Comparison {
  readonly members: number;
  /** Time from the first start until all members knew each other; null after a minute. */
  readonly joinMs: number | null;
  /** Time until the last member detected the kill; null after a minute. */
  readonly killNoticedMs: number | null;
  /** Number of live members that were declared failed while one member was overloaded. */
  readonly falsePositives: number;
}

const flags = readFlags('pnpm bench membership', { rounds: integer({ min: 1, max: 1000, default: 8 }) });
const five = await fiveMembers(flags.rounds);
const ours = { ...five, compared: await comparisons('ours') };
const swim = isSwimInstalled() ? { compared: await comparisons('swim') } : null;
if (swim === null) {
  console.error(
    'swim-js is not installed (npm install --prefix packages/membership/compare/swim): measuring this package alone',
  );
}
console.log(flags.json ? JSON.stringify({ ours, swim }) : JSON.stringify({ ours, swim }, undefined, 2));

/** Four members stay. A fifth one joins and leaves, then joins and is killed. */
async function fiveMembers(rounds: number) {
  const cluster = new BenchCluster('ours');
  const joinMs: number[] = [];
  const leaveMs: number[] = [];
  const killMs: number[] = [];
  try {
    const first = nextPort++;
    cluster.start(await cluster.host(), first, undefined);
    for (let at = 1; at < 4; at++) await joinOne(cluster, first);
    for (let round = 1; round <= rounds; round++) {
      showProgress(`five members, round ${round} of ${rounds}`);
      const leaver = await joinOne(cluster, first);
      joinMs.push(leaver.ms);
      let sinceMs = nowMs();
      cluster.leave(leaver.port);
      leaveMs.push(...must(await cluster.seenBy(cluster.ports, 'left', leaver.port, { sinceMs, withinMs }), 'a leave'));
      const victim = await joinOne(cluster, first);
      joinMs.push(victim.ms);
      sinceMs = nowMs();
      cluster.kill(victim.port);
      killMs.push(...must(await cluster.seenBy(cluster.ports, 'failed', victim.port, { sinceMs, withinMs }), 'a kill'));
    }
  } finally {
    cluster.end();
  }
  return {
    joinMs: wholeMsAt(joinMs, 100),
    killNoticedP99Ms: wholeMsAt(killMs, 99),
    leaveKnownMs: wholeMsAt(leaveMs, 100),
  };
}

/** Starts a member and waits until it and the others know each other. */
async function joinOne(cluster: BenchCluster, first: number): Promise<{ port: number; ms: number }> {
  const others = cluster.ports;
  const port = nextPort++;
  const host = await cluster.host();
  const sinceMs = nowMs();
  cluster.start(host, port, first);
  const known = await cluster.seenBy(others, 'joined', port, { sinceMs, withinMs });
  const knows = await Promise.all(
    others.map((other) => cluster.seenBy([port], 'joined', other, { sinceMs, withinMs })),
  );
  return { port, ms: Math.max(...must(known, 'a join'), ...knows.flatMap((each) => must(each, 'a join'))) };
}

async function comparisons(library: Library): Promise<Comparison[]> {
  return [await compare(library, 3), await compare(library, 30)];
}

/**
 * One member with its own process is overloaded, one is killed later. The others share processes.
 */
async function compare(library: Library, members: number): Promise<Comparison> {
  const cluster = new BenchCluster(library);
  try {
    showProgress(`${library}, ${members} members: join`);
    const [victimHost, slowHost, ...hosts] = await Promise.all(
      Array.from({ length: members > 10 ? 4 : 3 }, () => cluster.host()),
    );
    const ports = Array.from({ length: members }, () => nextPort++);
    const [first, victim, slow] = ports as [number, number, number];
    const sinceMs = nowMs();
    for (const [at, port] of ports.entries()) {
      const host = port === victim ? victimHost! : port === slow ? slowHost! : hosts[at % hosts.length]!;
      cluster.start(host, port, port === first ? undefined : first);
      if (port === first) await sleep(500);
    }
    const joined = await Promise.all(
      ports.map((port) =>
        cluster.seenBy(
          ports.filter((each) => each !== port),
          'joined',
          port,
          { sinceMs, withinMs },
        ),
      ),
    );
    const isJoined = joined.every((each) => each !== undefined);
    showProgress(`${library}, ${members} members: one is overloaded`);
    const slowMs = nowMs();
    cluster.overload(slow, { busyMs: 1_500, idleMs: 100, forMs: overloadMs });
    await sleep(overloadMs + 10_000);
    const falsePositives = cluster.sightings.filter(({ kind, atMs }) => kind === 'failed' && atMs > slowMs).length;
    showProgress(`${library}, ${members} members: one is killed`);
    const killedMs = nowMs();
    cluster.kill(victim);
    const noticed = await cluster.seenBy(cluster.ports, 'failed', victim, { sinceMs: killedMs, withinMs });
    return {
      members,
      joinMs: isJoined ? wholeMsAt(joined.flat() as number[], 100) : null,
      killNoticedMs: noticed === undefined ? null : wholeMsAt(noticed, 100),
      falsePositives,
    };
  } finally {
    cluster.end();
  }
}

function must<T>(value: T | undefined, what: string): T {
  if (value !== undefined) return value;
  throw new Error(`${what} was not known to all members within ${withinMs} ms`);
}

function wholeMsAt(timesMs: readonly number[], percent: number): number {
  return Math.round(percentile(timesMs, percent));
}
