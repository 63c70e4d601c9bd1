import { describe, expect, it } from 'vitest';
import { type HistoryEvent, parseEvent } from '../../faults/history.js';
import { judge } from '../../faults/judge.js';

const nodes = ['n1', 'n2', 'n3'];

/** Ten sequential appends, all acknowledged, read by one reader, and stored on three nodes. */
function goodHistory(): HistoryEvent[] {
  const values = Array.from({ length: 10 }, (_, at) => `v${at}`);
  return [
    ...values.map((value, at) => acknowledged(value, at, at * 10)),
    ...values.map((value, offset): HistoryEvent => ({ kind: 'read', reader: 'r', offset, value })),
    ...nodes.flatMap((node) => values.map((value, offset): HistoryEvent => ({ kind: 'stored', node, offset, value }))),
    ...nodes.map((node): HistoryEvent => ({ kind: 'digest', node, sha256: 'same' })),
  ];
}

function acknowledged(value: string, offset: number, startMs: number): HistoryEvent {
  return { kind: 'append', client: 'c', value, startMs, endMs: startMs + 5, outcome: 'acknowledged', offset };
}

function without(history: readonly HistoryEvent[], is: (event: HistoryEvent) => boolean): HistoryEvent[] {
  return history.filter((event) => !is(event));
}

describe('judge', () => {
  it('passes a correct history', () => {
    expect(judge(goodHistory())).toEqual({
      acknowledged: 10,
      lost: 0,
      duplicated: 0,
      reordered: 0,
      invented: 0,
      diverged: 0,
      misread: 0,
      skipped: 0,
      passed: true,
      problems: [],
    });
  });

  it('counts an acknowledged record as lost when one node lacks it', () => {
    const history = without(
      goodHistory(),
      (event) => event.kind === 'stored' && event.node === 'n3' && event.value === 'v9',
    );
    expect(judge(history)).toMatchObject({ lost: 1, diverged: 1, passed: false });
    expect(judge(history).problems[0]).toBe('lost: v9 was acknowledged at 9, but is not on n3');
  });

  it('counts a record as duplicated when nodes have it twice', () => {
    const again = nodes.map((node): HistoryEvent => ({ kind: 'stored', node, offset: 10, value: 'v3' }));
    const history = goodHistory().concat(again);
    expect(judge(history)).toMatchObject({ lost: 0, duplicated: 3, passed: false });
  });

  it('counts swapped records as lost and misread', () => {
    const swapped: Record<string, string> = { v4: 'v5', v5: 'v4' };
    const history = goodHistory().map((event) =>
      event.kind === 'stored' ? { ...event, value: swapped[event.value] ?? event.value } : event,
    );
    expect(judge(history)).toMatchObject({ lost: 6, misread: 2, passed: false });
  });

  it('counts an append as reordered when it precedes one that was acknowledged earlier', () => {
    const history: HistoryEvent[] = [
      acknowledged('a', 1, 0),
      acknowledged('b', 0, 100),
      { kind: 'stored', node: 'n1', offset: 0, value: 'b' },
      { kind: 'stored', node: 'n1', offset: 1, value: 'a' },
    ];
    expect(judge(history)).toMatchObject({ reordered: 1, lost: 0, passed: false });
  });

  it('accepts either order of concurrent appends', () => {
    const history: HistoryEvent[] = [
      acknowledged('a', 1, 0),
      acknowledged('b', 0, 1),
      { kind: 'stored', node: 'n1', offset: 0, value: 'b' },
      { kind: 'stored', node: 'n1', offset: 1, value: 'a' },
    ];
    expect(judge(history).passed).toBe(true);
  });

  it('accepts an append of unknown outcome with or without its record, and no refused one', () => {
    const started = { kind: 'append', client: 'c', value: 'u', startMs: 0, endMs: 1 } as const;
    const there = nodes.map((node): HistoryEvent => ({ kind: 'stored', node, offset: 10, value: 'u' }));
    expect(judge([...goodHistory(), { ...started, outcome: 'unknown' }]).passed).toBe(true);
    expect(judge([...goodHistory(), { ...started, outcome: 'unknown' }, ...there]).passed).toBe(true);
    expect(judge([...goodHistory(), { ...started, outcome: 'not-applied' }, ...there])).toMatchObject({ invented: 3 });
    expect(judge([...goodHistory(), ...there])).toMatchObject({ invented: 3, passed: false });
  });

  it('detects reads that skip, repeat or differ from the log', () => {
    const read = (offset: number, value = `v${offset}`): HistoryEvent => ({ kind: 'read', reader: 's', offset, value });
    expect(judge([...goodHistory(), read(3), read(5)])).toMatchObject({ reordered: 1 });
    expect(judge([...goodHistory(), read(3), read(3)])).toMatchObject({ reordered: 1 });
    expect(judge([...goodHistory(), read(3, 'other')])).toMatchObject({ misread: 1, passed: false });
  });

  it('counts logs with equal records but different bytes as diverged', () => {
    const history = goodHistory().map((event) =>
      event.kind === 'digest' && event.node === 'n2' ? { ...event, sha256: 'other' } : event,
    );
    expect(judge(history)).toMatchObject({ diverged: 1, passed: false });
  });

  it('refuses a history that proves nothing', () => {
    expect(() => judge([])).toThrow(/at least one acknowledged append/);
    expect(() => judge([acknowledged('a', 0, 0)])).toThrow(/the log of at least one node/);
  });
});

describe('parseEvent', () => {
  it.each(['{"kind":"append"}', '{"kind":"stored","node":"n1","offset":-1,"value":"a"}', '[]', 'x'])(
    'names the line of the invalid event %s',
    (line) => {
      expect(() => parseEvent(line, 7)).toThrow(/^line 7: expected/);
    },
  );

  it('parses the events that the clients write', () => {
    for (const event of goodHistory()) expect(parseEvent(JSON.stringify(event), 1)).toEqual(event);
  });
});

describe("the judge of Kafka's clients", () => {
  /** One producer has sent 0 to 3. Offsets are reported only if `offsets` has them. */
  function judged(history: Record<string, number[]>) {
    const { stored = [0, 1, 2, 3], consumed = [0, 1, 2, 3], offsets = [], read = stored } = history;
    const { passed, problems } = judge([
      ...[0, 1, 2, 3].map((number): HistoryEvent => {
        return { kind: 'produced', client: 'c', number, value: `v${number}`, offset: offsets[number] };
      }),
      ...consumed.map((offset): HistoryEvent => ({ kind: 'consumed', group: 'g', offset, value: `v${read[offset]}` })),
      ...stored.map((number, offset): HistoryEvent => ({ kind: 'stored', node: 'n1', offset, value: `v${number}` })),
    ]);
    expect(passed).toBe(problems.length === 0);
    return [...new Set(problems.map((problem) => problem.split(':')[0]))];
  }

  it('passes a group that receives records again', () => {
    expect(judged({ consumed: [0, 1, 2, 1, 2, 3], offsets: [0, 1, 2] })).toEqual([]);
  });

  it.each<[string, Record<string, number[]>, string]>([
    ['a missing record', { stored: [0, 1, 3], consumed: [0, 1, 2] }, 'lost'],
    ['a wrong offset', { offsets: [0, 2] }, 'lost'],
    ['a record that is stored twice', { stored: [0, 1, 1, 2, 3], consumed: [0, 1, 2, 3, 4] }, 'duplicated'],
    ['swapped records', { stored: [0, 2, 1, 3], offsets: [0, 2, 1, 3] }, 'reordered'],
    ['a record that was not sent', { stored: [0, 1, 2, 3, 4], consumed: [0, 1, 2, 3, 4] }, 'invented'],
    ['a group that begins late', { consumed: [1, 2, 3] }, 'skipped'],
    ['a group that jumps ahead, even if it returns', { consumed: [0, 2, 3, 1] }, 'skipped'],
    ['a group that ends early', { consumed: [0, 1, 2] }, 'skipped'],
    ['a group that receives another value', { read: [0, 1, 1, 3] }, 'misread'],
  ])('finds %s', (_what, history, fault) => {
    expect(judged(history)).toEqual([fault]);
  });
});
