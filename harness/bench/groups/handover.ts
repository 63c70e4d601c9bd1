import { type ChildProcess, fork } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Commitlog } from '@commitlog/client';
import { median, percentile } from '../../../scripts/kit/statistics.js';
import { killProcess } from '../../cluster/child-process.js';
import { until } from '../../cluster/waiting.js';
import { value } from '../records.js';
import type { MemberInit, Processed } from './member.js';

const members = 4;
/** Each log gets a record in this interval, in ms. */
const everyMs = 10;
/** For the members to share the logs. */
const patience = { timeoutMs: 30_000, pauseMs: 5 };

interface LogState {
  /** The member that has processed the last record. */
  owner: ChildProcess | undefined;
  /** When the owner has processed its first record, and its last one. */
  sinceMs: number;
  atMs: number;
  /** The longest time between two records since the last {@link Handovers.#restartGaps}. */
  gapMs: number;
}

export interface HandoverResult {
  readonly handoverMs: { readonly p50: number; readonly p99: number };
  readonly rebalancePauseMs: number;
  readonly longestGapMs: { readonly usual: number; readonly kill: number; readonly join: number };
}

/** Kills one member after the other, and measures when others continue with its logs. */
export class Handovers {
  readonly #init: MemberInit;
  readonly #client: Commitlog;
  readonly #logs: Map<string, LogState> = new Map();
  readonly #members: Set<ChildProcess> = new Set();
  readonly #longestGapMs = { usual: 0, kill: 0, join: 0 };
  #isOver = false;

  constructor(init: MemberInit, client: Commitlog) {
    this.#init = init;
    this.#client = client;
    for (const log of init.logs) this.#logs.set(log, { owner: undefined, sinceMs: 0, atMs: 0, gapMs: 0 });
  }

  async measure(kills: number): Promise<HandoverResult> {
    const handovers: number[] = [];
    const pauses: number[] = [];
    const feeding = this.#feed();
    try {
      for (let at = 0; at < members; at += 1) this.#start();
      await this.#shared();
      for (let kill = 0; kill < kills; kill += 1) {
        const { took, pausesMs } = await this.#kill();
        handovers.push(...took.map(Math.round));
        pauses.push(...pausesMs);
        await this.#join();
      }
    } finally {
      this.#isOver = true;
      await feeding;
      await Promise.all([...this.#members].map(killProcess));
    }
    return {
      handoverMs: { p50: percentile(handovers, 50), p99: percentile(handovers, 99) },
      rebalancePauseMs: Math.max(0, Math.round(median(pauses))),
      longestGapMs: this.#longestGapMs,
    };
  }

  /**
   * `took`: for each log of the killed member, the time until another has processed a record of it.
   * `pausesMs`: for each other log, how much longer than before it has waited for a record.
   */
  async #kill(): Promise<{ readonly took: readonly number[]; readonly pausesMs: readonly number[] }> {
    const [victim] = this.#members;
    const lost = [...this.#logs.values()].filter(({ owner }) => owner === victim);
    const kept = [...this.#logs.values()].filter(({ owner }) => owner !== victim);
    // As long as a handover takes, so that the two times can be compared.
    this.#restartGaps();
    await sleep(3500);
    const usualMs = this.#gapsOf(kept, 'usual');
    this.#restartGaps();
    const beganMs = performance.now();
    await killProcess(victim!);
    this.#members.delete(victim!);
    await until(
      'the logs of a killed member have new owners',
      () => lost.every(({ owner }) => owner !== victim),
      patience,
    );
    return {
      took: lost.map(({ sinceMs }) => sinceMs - beganMs),
      pausesMs: this.#gapsOf(kept, 'kill').map((gapMs, at) => gapMs - usualMs[at]!),
    };
  }

  /** Starts a member, and waits until it has its share. */
  async #join(): Promise<void> {
    const beganMs = performance.now();
    this.#restartGaps();
    this.#start();
    await this.#shared();
    const kept = [...this.#logs.values()].filter(({ sinceMs }) => sinceMs < beganMs);
    this.#gapsOf(kept, 'join');
  }

  /** The longest gap of each log, also one that has not ended. Notes the longest of all. */
  #gapsOf(logs: readonly LogState[], phase: keyof HandoverResult['longestGapMs']): number[] {
    const gapsMs = logs.map(({ gapMs, atMs }) => Math.max(gapMs, performance.now() - atMs));
    this.#longestGapMs[phase] = Math.round(Math.max(this.#longestGapMs[phase], ...gapsMs));
    return gapsMs;
  }

  /** Waits until each member has its share of the logs. */
  async #shared(): Promise<void> {
    const share = this.#logs.size / members;
    const isShared = (): boolean => {
      const owners = [...this.#logs.values()].map(({ owner }) => owner);
      return [...this.#members].every((member) => owners.filter((owner) => owner === member).length === share);
    };
    await until('the members share the logs', isShared, patience);
  }

  #restartGaps(): void {
    for (const state of this.#logs.values()) state.gapMs = 0;
  }

  #start(): void {
    const path = fileURLToPath(new URL('./member.ts', import.meta.url));
    const child = fork(path, [JSON.stringify(this.#init)], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    this.#members.add(child);
    child.on('message', (message) => this.#processed(child, message as Processed));
  }

  #processed(child: ChildProcess, { log }: Processed): void {
    const state = this.#logs.get(log)!;
    const nowMs = performance.now();
    if (state.owner === child) state.gapMs = Math.max(state.gapMs, nowMs - state.atMs);
    else state.sinceMs = nowMs;
    state.owner = child;
    state.atMs = nowMs;
  }

  async #feed(): Promise<void> {
    const feed = async (name: string): Promise<void> => {
      const log = this.#client.log(name);
      // A failed append is not a failure of the group. The next one follows.
      while (!this.#isOver) await Promise.all([log.append(value).catch(() => undefined), sleep(everyMs)]);
    };
    await Promise.all(this.#init.logs.map(feed));
  }
}
