import type { Mutant } from '@commitlog/simulation/mutants';

/** Planted bugs that are hard to notice: most of them only show when another fault happens. */
export const mutants: readonly Mutant[] = [
  {
    name: 'no-stream-fallback',
    trap: 'a member that packets do not reach is not asked over a stream',
    patches: [
      {
        file: 'core/probing.ts',
        find: "  swim.ask(target.address, { kind: 'ping', to: under.target }, { kind: 'probe', seq }, leftMs);\n",
        replace: '  void leftMs;\n',
      },
    ],
  },
  {
    name: 'relays-do-not-ping',
    trap: 'a member ignores requests to ping another',
    patches: [
      {
        file: 'core/probing.ts',
        find: '  swim.send(target, pingOf(swim, target, seq), question.bytesMax, question.bytesMax);\n',
        replace: '',
      },
    ],
  },
  {
    name: 'no-nacks',
    trap: 'a helper without an answer sends no nack, so the asking member considers itself slow',
    patches: [
      {
        file: 'core/probing.ts',
        find: "if (swim.settings.isLifeguardOn) swim.send(asker, [{ kind: 'nack', seq }], bytesMax);",
        replace: 'void [swim, asker, seq, bytesMax];',
      },
    ],
  },
  {
    name: 'suspect-is-not-told',
    trap: 'pings and acks do not contain the suspicion about the receiver',
    patches: [
      {
        file: 'core/probing.ts',
        find: "const isTold = target.status === 'suspect' && swim.settings.isLifeguardOn;",
        replace: 'const isTold = false;',
      },
      {
        file: 'core/probing.ts',
        find: "if (status === 'suspect') return swim.settings.isLifeguardOn ? [suspicionOf(swim, swim.roster.get(name)!)] : [];",
        replace: "if (status === 'suspect') return [];",
      },
    ],
  },
  {
    name: 'confirmations-count-for-nothing',
    trap: 'confirmations do not shorten a suspicion',
    patches: [
      {
        file: 'core/suspicion.ts',
        find: 'const share = Math.log(this.#confirmedBy.size + 1) / Math.log(confirmationsMax + 1);',
        replace: 'const share = 0;',
      },
    ],
  },
  {
    name: 'no-leap-guard',
    trap: 'a forged incarnation is accepted, so its victim cannot refute it',
    patches: [
      { file: 'core/member.ts', find: 'return claimed > known + incarnationLeapMax;', replace: 'return false;' },
    ],
  },
  {
    name: 'no-refutation',
    trap: 'a claim about this member is not refuted',
    patches: [
      {
        file: 'core/refutation.ts',
        find: '  swim.toRefute = Math.max(swim.toRefute ?? 0, news.incarnation);\n',
        replace: '',
      },
    ],
  },
  {
    name: 'old-claims-stand',
    trap: 'outdated news is not corrected, so live members are declared failed and gone ones return',
    patches: [{ file: 'core/news.ts', find: '    tellAgain(swim, known);\n', replace: '' }],
  },
  {
    name: 'old-news-holds',
    trap: 'news of a lower incarnation takes effect',
    patches: [{ file: 'core/news.ts', find: '  if (news.incarnation < known.incarnation) return;\n', replace: '' }],
  },
  {
    name: 'silent-leave',
    trap: 'a leaving member does not announce it',
    patches: [
      {
        file: 'core/gossip.ts',
        find: "  swim.tell({ kind: 'left', about: self.name, incarnation: self.incarnation });\n",
        replace: '',
      },
      { file: 'core/gossip.ts', find: '  sendNews(swim);\n  tellOne', replace: '  tellOne' },
      {
        file: 'core/gossip.ts',
        find: '{ settings, roster, random, asks } = swim;\n',
        replace: '{ settings, roster, random, asks } = swim;\n  if (asks.size >= 0) return;\n',
      },
    ],
  },
  {
    name: 'leave-by-packets-alone',
    trap: 'a leave is not confirmed over a stream, so members that packets do not reach miss it',
    patches: [
      {
        file: 'core/gossip.ts',
        find: '{ settings, roster, random, asks } = swim;\n',
        replace: '{ settings, roster, random, asks } = swim;\n  if (asks.size >= 0) return;\n',
      },
    ],
  },
  {
    name: 'no-last-call',
    trap: 'a member that alone missed a refutation or a leave declares a failure without asking',
    patches: [
      {
        file: 'core/news.ts',
        find: '  suspicion.callLast(swim.nowMs);\n',
        replace: '  suspicion.callLast(swim.nowMs);\n  if (swim.nowMs >= 0) return;\n',
      },
    ],
  },
  {
    name: 'no-updated',
    trap: 'new tags, a new address and a refutation cause no event',
    patches: [
      {
        file: 'core/news.ts',
        find: "} else if (known.status === 'suspect' || !isSame(known, peer)) swim.report('updated', peer);",
        replace: '}',
      },
    ],
  },
  {
    name: 'no-gossip-to-the-dead',
    trap: 'a recently failed member gets no news, so it never hears what to refute',
    patches: [
      {
        file: 'core/gossip.ts',
        find: 'roster.draw(1, random, (peer) => wasLostLately(swim, peer));',
        replace: 'roster.draw(1, random, (peer) => wasLostLately(swim, peer) && false);',
      },
    ],
  },
  {
    name: 'lost-addresses-are-not-tried',
    trap: 'former addresses are not tried again, so a partition never heals',
    patches: [
      { file: 'core/joining.ts', find: '    pushPull(swim, place!, undefined);\n', replace: '    void place;\n' },
    ],
  },
  {
    name: 'stalls-are-not-noticed',
    trap: 'a member that was paused judges others by answers that it has not read',
    patches: [
      {
        file: 'core/core.ts',
        find: 'const isLate = swim.stalls.hasJustEnded(swim.nowMs);',
        replace: 'const isLate = false;',
      },
    ],
  },
  {
    name: 'answers-of-any-length',
    trap: 'a ping is answered with as much news as fits into a packet, which amplifies traffic',
    patches: [
      {
        file: 'core/probing.ts',
        find: '  swim.send(from, messages, bytesMax);',
        replace: '  swim.send(from, messages);\n  void bytesMax;',
      },
    ],
  },
  {
    name: 'probes-do-not-introduce',
    trap: 'a member that missed a join waits for anti-entropy, although the newcomer probes it',
    patches: [
      {
        file: 'core/probing.ts',
        find: '[...pingOf(swim, target, seq), aliveNews(swim.self)]',
        replace: 'pingOf(swim, target, seq)',
      },
    ],
  },
  {
    name: 'replays-are-let-in',
    trap: 'a packet that is sent again is accepted again',
    patches: [
      {
        file: 'seal/replay-window.ts',
        find: '  accept(number: number): boolean {\n',
        replace: '  accept(number: number): boolean {\n    if (number >= 0) return true;\n',
      },
    ],
  },
  {
    name: 'tokens-are-not-checked',
    trap: 'a packet that was recorded before a restart is accepted after it',
    patches: [
      {
        file: 'seal/sealed-envelope.ts',
        find: 'if (!timingSafeEqual(expected, bytes.subarray(tokenAt, headerBytes))) {',
        replace: 'if (expected.length === 0) {',
      },
    ],
  },
];
