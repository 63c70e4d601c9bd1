import { ApiError } from '@commitlog/api';
import { describe, expect, test } from 'vitest';
import { openSender, outcomeOf } from './scripted-transport.js';

const place = (baseOffset: number) => ({ baseOffset, term: 1, timeMs: 0 });
const notNow = () => new ApiError('NOT_LEADER', 'another leads');
const lost = () => new ApiError('UNAVAILABLE', 'the connection broke');
const big = (name: string) => Buffer.from(name.padEnd(70_000, '.'));

test('appends the others when the first record of a batch is cancelled', async () => {
  const { sender, transport, clock, opened } = openSender();
  const abort = new AbortController();
  const first = outcomeOf(sender.append({ value: Buffer.from('a'), time: 0 }, undefined, abort));
  const second = outcomeOf(sender.append({ value: Buffer.from('b'), time: Number.MAX_SAFE_INTEGER }));
  const third = outcomeOf(sender.append({ value: Buffer.from('c'), time: Number.MIN_SAFE_INTEGER }));
  abort.abort();
  await clock.pass(0);
  opened();
  expect(transport.sent.map(({ values }) => values)).toEqual([['b', 'c']]);
  sender.answered(place(0));
  await clock.pass(0);
  expect([first, second, third]).toEqual([{ code: 'ABORTED', outcome: 'not-applied' }, { offset: 0 }, { offset: 1 }]);
  expect(sender.pending).toBe(0);
});

test('sends a refused batch again without its cancelled record', async () => {
  const { sender, transport, clock, opened } = openSender();
  const abort = new AbortController();
  outcomeOf(sender.append({ value: Buffer.from('a'), time: 0 }, undefined, abort));
  const others = [Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER].map((time) =>
    outcomeOf(sender.append({ value: Buffer.from('b'), time })),
  );
  await clock.pass(0);
  opened();
  abort.abort();
  sender.answered(notNow());
  await clock.pass(100);
  expect(transport.sent.map(({ sequence, count }) => [sequence, count])).toEqual([
    [0, 3],
    [0, 2],
  ]);
  sender.answered(place(4));
  await clock.pass(0);
  expect(others).toEqual([{ offset: 4 }, { offset: 5 }]);
});

test.each([
  { partitions: undefined, counts: [1, 1, 1, 1, 1] },
  { partitions: 1, counts: [1, 1, 1, 1, 1] },
  { partitions: 2, counts: [1, 2, 2] },
  { partitions: 100, counts: [1, 4] },
])('with $partitions partitions, batches in flight have $counts records', async ({ partitions, counts }) => {
  const { sender, transport, clock, opened } = openSender();
  transport.partitionCount = partitions;
  void sender.open();
  opened();
  for (const name of 'abcde') {
    outcomeOf(sender.append({ value: big(name) }));
    await clock.pass(0);
  }
  expect(transport.sent.map(({ count }) => count)).toEqual(counts);
});

test('repeats the same batches after the memory of an earlier one was reused', async () => {
  const { sender, transport, clock, opened } = openSender();
  const append = async (name: string): Promise<void> => {
    outcomeOf(sender.append({ value: big(name) }));
    await clock.pass(0);
  };
  await append('a');
  opened();
  await append('b');
  sender.answered(place(0));
  await append('c');
  await append('d');
  sender.broke(lost());
  await clock.pass(100);
  expect(transport.sent.map(({ values, sequence }) => `${values[0]![0]}${sequence}`).join(' ')).toBe(
    'a0 b1 c2 d3 b1 c2 d3',
  );
});

describe('a conditional append of which one copy was lost', () => {
  async function given() {
    const { sender, transport, clock, opened } = openSender();
    const conditional = outcomeOf(sender.append({ value: Buffer.from('conditional') }, 3));
    const behind = outcomeOf(sender.append({ value: Buffer.from('behind') }));
    await clock.pass(0);
    opened();
    sender.broke(lost());
    await clock.pass(100);
    expect(transport.sent.map(({ values }) => values)).toEqual([['conditional'], ['conditional']]);
    const mismatch = (actual: number): void =>
      sender.answered(
        new ApiError('OFFSET_MISMATCH', 'not there', { metadata: { expected: '3', actual: `${actual}` } }),
      );
    return { sender, transport, clock, opened, conditional, behind, mismatch };
  }

  test('is unknown while the log is before its offset, and needs a new epoch', async () => {
    const { transport, clock, opened, conditional, behind, mismatch, sender } = await given();
    mismatch(1);
    await clock.pass(500);
    expect(conditional).toEqual({ code: 'OFFSET_MISMATCH', outcome: 'unknown' });
    // The lost copy would match after two more records, so they must not be sent in its epoch.
    expect([transport.sent.length, transport.opens]).toEqual([2, 2]);
    opened();
    expect(transport.sent.at(-1)).toEqual({ values: ['behind'], sequence: 0, count: 1 });
    sender.answered(place(1));
    await clock.pass(0);
    expect(behind).toEqual({ offset: 1 });
  });

  test('is not applied once the log is past its offset, and frees its sequence', async () => {
    const { transport, clock, conditional, mismatch } = await given();
    mismatch(4);
    await clock.pass(0);
    expect(conditional).toEqual({ code: 'OFFSET_MISMATCH', outcome: 'not-applied' });
    expect(transport.opens).toBe(1);
    expect(transport.sent.at(-1)).toEqual({ values: ['behind'], sequence: 0, count: 1 });
  });
});

describe('a batch without a response, in a log that has lost the batch before it', () => {
  async function given({ isPredecessorRepeated }: { isPredecessorRepeated: boolean }) {
    const { sender, transport, clock, opened } = openSender();
    outcomeOf(sender.append({ value: Buffer.from('lost') }));
    await clock.pass(0);
    opened();
    if (isPredecessorRepeated) sender.broke(lost());
    await clock.pass(100);
    sender.answered(place(0));
    const result = sender.append({ value: Buffer.from('next') }).catch((error: unknown) => error);
    await clock.pass(0);
    sender.broke(lost());
    await clock.pass(100);
    sender.answered(new ApiError('SEQUENCE_GAP', 'nothing was appended'));
    await clock.pass(500);
    return { sender, transport, opened, result };
  }

  test('is sent again in a new epoch', async () => {
    const { sender, transport, opened, result } = await given({ isPredecessorRepeated: false });
    opened();
    expect(transport.sent.at(-1)).toEqual({ values: ['next'], sequence: 0, count: 1 });
    sender.answered(place(0));
    expect(await result).toMatchObject({ offset: 0 });
  });

  test('is unknown if a late copy of the lost batch could close the gap', async () => {
    const { result } = await given({ isPredecessorRepeated: true });
    expect(await result).toMatchObject({
      code: 'PRODUCER_FORGOTTEN',
      outcome: 'unknown',
      message: expect.stringMatching(/^the append may be in the log.*has lost earlier records/),
    });
  });
});

test('reports at once that records after a failure were refused', async () => {
  const { sender, transport, clock, opened } = openSender({ mode: 'stream' });
  const first = outcomeOf(sender.append({ value: big('a') }));
  await clock.pass(0);
  opened();
  await clock.pass(900);
  const second = outcomeOf(sender.append({ value: big('b') }));
  await clock.pass(150);
  expect(first).toMatchObject({ code: 'DEADLINE_EXCEEDED', outcome: 'unknown' });
  expect([transport.sent.length, second]).toEqual([2, {}]);
  sender.answered(notNow());
  sender.answered(new ApiError('SEQUENCE_GAP', 'not the next'));
  await clock.pass(0);
  expect(second).toEqual({ code: 'PRODUCER_FAILED', outcome: 'not-applied' });
  await clock.pass(5000);
  expect(transport.sent).toHaveLength(2);
});

test('does not claim that a batch is not in the log when the server refuses a later one', async () => {
  const { sender, transport, clock, opened } = openSender();
  const abort = new AbortController();
  const first = outcomeOf(sender.append({ value: big('a') }, undefined, abort));
  await clock.pass(0);
  opened();
  outcomeOf(sender.append({ value: big('b') }));
  await clock.pass(0);
  expect(transport.sent).toHaveLength(2);
  sender.broke(new ApiError('OVERLOADED', 'no space for a large message'));
  abort.abort();
  await clock.pass(0);
  expect(first).toEqual({ code: 'ABORTED', outcome: 'unknown' });
});

test('knows that nothing was applied when all servers refuse', async () => {
  const { sender, transport, clock, opened } = openSender();
  const abort = new AbortController();
  const appended = outcomeOf(sender.append({ value: Buffer.from('a') }, undefined, abort));
  await clock.pass(0);
  opened();
  sender.answered(notNow());
  await clock.pass(100);
  expect(transport.sent).toHaveLength(2);
  sender.broke(new ApiError('NO_LEADER', 'no server has told who leads'));
  abort.abort();
  await clock.pass(0);
  expect(appended).toEqual({ code: 'ABORTED', outcome: 'not-applied' });
});

test('does not treat an unclear error as a refusal', async () => {
  const { sender, clock, opened } = openSender();
  const abort = new AbortController();
  const appended = outcomeOf(sender.append({ value: Buffer.from('a') }, undefined, abort));
  await clock.pass(0);
  opened();
  sender.answered(new ApiError('CANCELLED', 'the caller has gone'));
  abort.abort();
  await clock.pass(0);
  expect(appended).toEqual({ code: 'ABORTED', outcome: 'unknown' });
});

test('one signal cancels many appends together without warnings', async () => {
  const { sender, clock } = openSender({ pendingBytesMax: 1024 * 1024 });
  const warnings: Error[] = [];
  const warned = (warning: Error): void => void warnings.push(warning);
  process.on('warning', warned);
  const abort = new AbortController();
  const told = Array.from({ length: 20_000 }, () =>
    outcomeOf(sender.append({ value: Buffer.alloc(100) }, undefined, abort)),
  );
  abort.abort();
  await clock.pass(0);
  process.off('warning', warned);
  expect(warnings).toEqual([]);
  expect(new Set(told.map(({ code }) => code))).toEqual(new Set(['ABORTED']));
  expect([sender.pending, sender.pendingBytes]).toEqual([0, 0]);
});

describe('a stream with time to settle', () => {
  async function given() {
    const { sender, transport, clock, opened } = openSender({ mode: 'stream', settleMs: 5000 });
    const sent = outcomeOf(sender.append({ value: Buffer.from('sent') }));
    await clock.pass(0);
    opened();
    const unsent = outcomeOf(sender.append({ value: Buffer.from('unsent') }));
    await clock.pass(1001);
    return { sender, transport, clock, sent, unsent };
  }

  test('refuses what was not sent at the deadline, and waits longer for what was', async () => {
    const { sender, transport, clock, sent, unsent } = await given();
    expect([sent, unsent]).toEqual([{}, { code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' }]);
    sender.broke(lost());
    await clock.pass(2000);
    expect(transport.sent.map(({ values }) => values)).toEqual([['sent'], ['sent']]);
    sender.answered(place(7));
    await clock.pass(0);
    expect(sent).toEqual({ offset: 7 });
    expect(sender.pending).toBe(0);
  });

  test('reports an unknown outcome when that time is over, too', async () => {
    const { sender, clock, sent } = await given();
    await clock.pass(4900);
    expect(sent).toEqual({});
    await clock.pass(200);
    expect(sent).toEqual({ code: 'DEADLINE_EXCEEDED', outcome: 'unknown' });
    expect(sender.pending).toBe(0);
  });
});

test('reports a full disk at once, and appends again once there is room', async () => {
  const { sender, transport, clock, opened } = openSender();
  const full = () => new ApiError('NO_SPACE', 'the disk is full');
  const refusal = { code: 'NO_SPACE', outcome: 'not-applied' };
  const first = outcomeOf(sender.append({ value: Buffer.from('a') }));
  await clock.pass(0);
  opened();
  sender.answered(full());
  await clock.pass(0);
  expect(first).toEqual(refusal);
  const second = outcomeOf(sender.append({ value: Buffer.from('b') }));
  await clock.pass(200);
  sender.openFailed(full());
  await clock.pass(0);
  expect(second).toEqual(refusal);
  const third = outcomeOf(sender.append({ value: Buffer.from('c') }));
  await clock.pass(200);
  opened();
  expect(transport.sent.at(-1)).toEqual({ values: ['c'], sequence: 0, count: 1 });
  sender.answered(place(0));
  await clock.pass(0);
  expect(third).toEqual({ offset: 0 });
});

test('sends again as soon as a leader is ready, however often it has tried', async () => {
  const { sender, transport, clock, opened } = openSender({ deadlineMs: 60_000 });
  const appended = outcomeOf(sender.append({ value: Buffer.from('a') }));
  await clock.pass(0);
  for (let tries = 0; tries < 10; tries += 1) {
    sender.openFailed(new ApiError('NO_LEADER', 'no leader'));
    await clock.pass(1000);
  }
  sender.openFailed(new ApiError('NO_LEADER', 'no leader'));
  const { opens } = transport;
  sender.leaderReady();
  expect(transport.opens).toBe(opens + 1);
  opened();
  sender.answered(place(0));
  await clock.pass(0);
  expect(appended).toEqual({ offset: 0 });
});

test.each(['open', 'append'])('does not wait long if a leader is ready before the refusal of an %s', async (step) => {
  const { sender, transport, clock, opened } = openSender({ deadlineMs: 60_000 });
  outcomeOf(sender.append({ value: Buffer.from('a') }));
  await clock.pass(0);
  if (step === 'append') opened();
  const refusal = new ApiError('NO_LEADER', 'no leader');
  const refuse = (): void => (step === 'open' ? sender.openFailed(refusal) : sender.answered(refusal));
  const requests = (): number => transport.opens + transport.sent.length;
  for (let tries = 0; tries < 10; tries += 1) {
    refuse();
    await clock.pass(1000);
  }
  const before = requests();
  sender.leaderReady();
  refuse();
  await clock.pass(20);
  expect(requests()).toBe(before + 1);
});

describe('a log that does not exist', () => {
  const missing = () => new ApiError('LOG_NOT_FOUND', 'there is no log "orders"');
  const refusal = { code: 'LOG_NOT_FOUND', outcome: 'not-applied' };

  /** The second append begins while the refusal of the producer is on its way. */
  async function refusedBetweenAppends() {
    const scripted = openSender();
    const { sender, clock } = scripted;
    const early = outcomeOf(sender.append({ value: Buffer.from('early') }));
    await clock.pass(5);
    const late = outcomeOf(sender.append({ value: Buffer.from('late') }));
    sender.openFailed(missing());
    await clock.pass(0);
    return { ...scripted, early, late };
  }

  test('gets the appends that began after it was created', async () => {
    const { sender, transport, clock, opened, early, late } = await refusedBetweenAppends();
    opened();
    sender.answered(place(0));
    await clock.pass(0);
    expect([early, late]).toEqual([refusal, { offset: 0 }]);
    expect([transport.sent.map(({ values }) => values), sender.pendingBytes]).toEqual([[['late']], 0]);
  });

  test('fails each append after two requests at most', async () => {
    const { sender, transport, clock, early, late } = await refusedBetweenAppends();
    sender.openFailed(missing());
    await clock.pass(100);
    expect([early, late, transport.opens, sender.pendingBytes]).toEqual([refusal, refusal, 2, 0]);
  });
});

describe('records above the limit', () => {
  const large = { value: Buffer.alloc(2 ** 21) };
  const tooLarge = { code: 'TOO_LARGE', outcome: 'not-applied' };

  test('share one request for the limit, so that later appends do not expire', async () => {
    const { sender, transport, clock, opened } = openSender();
    let requests = 0;
    transport.refreshLimit = (onOver) => {
      requests += 1;
      clock.after(100, onOver);
    };
    const refused = Array.from({ length: 12 }, () => outcomeOf(sender.append(large)));
    outcomeOf(sender.append({ value: Buffer.from('small') }));
    await clock.pass(0);
    opened();
    await clock.pass(500);
    expect(refused).toEqual(refused.map(() => tooLarge));
    expect([requests, transport.sent.map(({ values }) => values)]).toEqual([1, [['small']]]);

    sender.answered(place(0));
    outcomeOf(sender.append(large));
    await clock.pass(0);
    transport.batchBytesMax = 2 ** 23;
    await clock.pass(100);
    expect([requests, transport.sent.length]).toEqual([2, 2]);
  });

  test('may be followed by an invalid record that waits for space', async () => {
    const { sender, transport, clock, opened } = openSender({ pendingBytesMax: 2 ** 21 });
    const first = outcomeOf(sender.append(large));
    const invalid = outcomeOf(sender.append({ value: Buffer.from('invalid'), time: 0.5 }));
    await clock.pass(0);
    opened();
    await clock.pass(0);
    expect([first, invalid]).toEqual([tooLarge, { code: 'INVALID_ARGUMENT', outcome: 'not-applied' }]);
    expect([transport.sent, sender.pendingBytes]).toEqual([[], 0]);
  });
});

describe('an append that began while the leader changed', () => {
  async function given(expectedOffset?: number) {
    const { sender, transport, clock, opened } = openSender();
    const first = outcomeOf(sender.append({ value: Buffer.from('a') }, expectedOffset));
    await clock.pass(0);
    opened();
    const second = outcomeOf(sender.append({ value: Buffer.from('b') }));
    await clock.pass(0);
    const sentAgain = () => transport.sent.slice(1).map(({ sequence, values }) => [sequence, ...values]);
    return { sender, clock, outcomes: [first, second], sentAgain };
  }

  test.each(['leaderChanged', 'leaderReady'] as const)('follows the refused batch at once (%s)', async (event) => {
    const { sender, clock, outcomes, sentAgain } = await given();
    sender.answered(notNow());
    sender[event]();
    expect(sentAgain()).toEqual([
      [0, 'a'],
      [1, 'b'],
    ]);
    sender.answered(place(0));
    sender.answered(place(1));
    await clock.pass(0);
    expect(outcomes).toEqual([{ offset: 0 }, { offset: 1 }]);
  });

  test('waits for a batch whose outcome is open', async () => {
    const { sender, sentAgain } = await given();
    sender.broke(lost());
    sender.leaderReady();
    expect(sentAgain()).toEqual([[0, 'a']]);
  });

  test('waits for a conditional batch', async () => {
    const { sender, sentAgain } = await given(0);
    sender.answered(notNow());
    sender.leaderReady();
    expect(sentAgain()).toEqual([[0, 'a']]);
  });
});

test('follows a new leader at once with several batches in flight, but not without end', async () => {
  const { sender, transport, clock, opened } = openSender();
  outcomeOf(sender.append({ value: big('a') }));
  await clock.pass(0);
  opened();
  outcomeOf(sender.append({ value: big('b') }));
  await clock.pass(0);
  const redirect = (): void => {
    sender.answered(notNow());
    sender.leaderChanged();
  };
  redirect();
  expect(transport.sent.map(({ sequence }) => sequence)).toEqual([0, 1, 0, 1]);
  // Two servers name each other.
  for (let time = 0; time < 10; time += 1) redirect();
  expect(transport.sent).toHaveLength(8);
});

test('opens a producer without a name at a new leader at once', async () => {
  const { sender, transport, clock } = openSender();
  outcomeOf(sender.append({ value: Buffer.from('a') }));
  await clock.pass(0);
  sender.leaderChanged();
  expect(transport.opens).toBe(2);
});

describe('a named producer that is being opened while the leader changes', () => {
  async function given() {
    const scripted = openSender({ mode: 'stream', isNamed: true, deadlineMs: 10_000 });
    outcomeOf(scripted.sender.append({ value: Buffer.from('a') }));
    await scripted.clock.pass(0);
    scripted.sender.leaderChanged();
    scripted.sender.leaderReady();
    await scripted.clock.pass(900);
    return scripted;
  }

  test('waits for the response, so that it does not fence itself', async () => {
    const { transport, clock, opened } = await given();
    opened();
    await clock.pass(2000);
    expect([transport.opens, transport.sent.length]).toEqual([1, 1]);
  });

  test('asks the new leader after a second without a response', async () => {
    const { transport, clock } = await given();
    await clock.pass(100);
    expect(transport.opens).toBe(2);
  });
});

test('an open without appends waits if two servers name each other', () => {
  const { sender, transport } = openSender();
  void sender.open();
  for (let time = 0; time < 10; time += 1) {
    sender.openFailed(notNow());
    sender.leaderChanged();
  }
  expect(transport.opens).toBe(4);
});

test('an unsent append has its deadline, also while a sent one may wait longer', async () => {
  const { sender, clock, opened } = openSender({ mode: 'stream', settleMs: 60_000 });
  const sent = outcomeOf(sender.append({ value: Buffer.from('a') }));
  await clock.pass(0);
  opened();
  await clock.pass(1500);
  const unsent = outcomeOf(sender.append({ value: Buffer.from('b') }));
  await clock.pass(1000);
  expect([sent, unsent]).toEqual([{}, { code: 'DEADLINE_EXCEEDED', outcome: 'not-applied' }]);
});

test('sends none of the cancelled appends that waited for space', async () => {
  const { sender, transport, clock, opened } = openSender({ pendingBytesMax: 1 });
  const cancels = ['a', 'b', 'c', 'd', 'e', 'f'].map((value) => {
    const cancel = new AbortController();
    void sender.append({ value: Buffer.from(value) }, undefined, cancel);
    return cancel;
  });
  for (const at of [5, 3, 1]) cancels[at]!.abort();
  await clock.pass(0);
  opened();
  for (const offset of [0, 1, 2]) {
    sender.answered(place(offset));
    await clock.pass(0);
  }
  expect(transport.sent.flatMap(({ values }) => values)).toEqual(['a', 'c', 'e']);
  expect(sender).toMatchObject({ pending: 0, pendingBytes: 0, hasRoom: true });
});

test.each([
  { isNamed: false, minutes: 29, opens: 1 },
  { isNamed: false, minutes: 31, opens: 2 },
  { isNamed: true, minutes: 31, opens: 1 },
])('opens $opens times around $minutes idle minutes (named: $isNamed)', async ({ isNamed, minutes, opens }) => {
  const { sender, transport, clock, opened } = openSender({ mode: 'stream', isNamed });
  for (const offset of [0, 1]) {
    await clock.pass(minutes * 60_000);
    const told = outcomeOf(sender.append({ value: Buffer.from('a') }));
    await clock.pass(0);
    opened();
    sender.answered(place(offset));
    await clock.pass(0);
    expect(told).toEqual({ offset });
  }
  expect(transport.opens).toBe(opens);
});

test('repeats batches one at a time for a full sink, and lets no new one overtake them', async () => {
  const { sender, transport, clock, opened } = openSender();
  const appendLarge = async () => {
    void sender.append({ value: Buffer.alloc(70_000) });
    await clock.pass(0);
    opened();
  };
  const sequences = () => transport.sent.splice(0).map(({ sequence }) => sequence);
  for (let batch = 0; batch < 3; batch += 1) await appendLarge();
  expect(sequences()).toEqual([0, 1, 2]);

  transport.isFull = true;
  sender.leaderChanged();
  sender.answered({ baseOffset: 0, term: 1, timeMs: 0 });
  expect(sequences()).toEqual([0, 1]);

  transport.isFull = false;
  await appendLarge();
  sender.answered({ baseOffset: 1, term: 1, timeMs: 0 });
  await clock.pass(0);
  expect(sequences()).toEqual([2, 3]);
});

test('is not caught up with an open append because a later one is cancelled', async () => {
  const { sender, clock, opened } = openSender();
  outcomeOf(sender.append({ value: big('earlier') }));
  await clock.pass(0);
  opened();
  let isCaughtUp = false;
  void sender.caughtUp().then(() => {
    isCaughtUp = true;
  });
  const abort = new AbortController();
  outcomeOf(sender.append({ value: big('cancelled') }, undefined, abort));
  outcomeOf(sender.append({ value: big('later') }));
  abort.abort();
  await clock.pass(0);
  expect(isCaughtUp).toBe(false);
  sender.answered(place(0));
  await clock.pass(0);
  expect([isCaughtUp, sender.pending]).toEqual([true, 1]);
});
