import type { Mutant } from './mutant.js';

/** Planted bugs in sleeping groups. */
export const sleep: readonly Mutant[] = [
  {
    name: 'sleep-through-restart',
    trap: "a follower sleeps through its leader's restart",
    isRare: true,
    patches: [
      {
        file: 'driver/neighbours.ts',
        find: 'neighbour.start !== 0 && neighbour.start !== start;',
        replace: 'false;',
      },
    ],
  },
  {
    name: 'sleep-through-silence',
    trap: "a follower sleeps although the leader's node is silent",
    isRare: true,
    patches: [
      {
        file: 'driver/neighbours.ts',
        find: 'if (neighbour.silentTicks < this.#silentTicksMax || !this.#heard.has(node)) continue;',
        replace: 'if (neighbour.silentTicks < 1e9 || !this.#heard.has(node)) continue;',
      },
    ],
  },
  {
    name: 'sleep-through-return',
    trap: 'a member that was down returns, and its leader does not wake',
    isRare: true,
    patches: [
      {
        file: 'driver/neighbours.ts',
        find: 'if (hasRestarted || isBack) this.#events.changed(node);',
        replace: '',
      },
    ],
  },
  {
    name: 'sleep-ahead-of-others',
    trap: 'a leader sleeps although a member whose node is up lacks entries',
    isRare: true,
    patches: [
      {
        file: 'core/sleep.ts',
        find: 'return !isHeard(raft, member) && !raft.isRecentlyHeard(progress);',
        replace: 'return raft.sleep.heardNodes !== undefined || progress.heardAtMs < 0 || member === raft.self;',
      },
    ],
  },
  {
    name: 'sleep-ends-leadership',
    trap: 'a leader that wakes has heard from no quorum for a long time, and steps down',
    patches: [
      {
        file: 'core/sleep.ts',
        find: 'progress.heardAtMs = raft.nowMs;',
        replace: '',
      },
    ],
  },
  {
    name: 'sleep-after-close',
    trap: 'a sleeping leader is closed, and the others are not told',
    isDriven: true,
    patches: [
      {
        file: 'driver/group.ts',
        find: 'this.#links.wakeOthers(this.#core.trustedBy);',
        replace: '',
      },
    ],
  },
];
