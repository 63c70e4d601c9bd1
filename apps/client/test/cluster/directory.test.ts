import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { type ClusterAnswer, Directory } from '../../src/cluster/directory.js';

const answer = (term: number, leader: string | undefined, ids = ['n1', 'n2', 'n3']): ClusterAnswer => ({
  term,
  servers: ids.map((id) => ({ id, address: `${id}:1`, isLeader: id === leader })),
});
const pause = () => Promise.resolve();
const silent = { ask: () => Promise.reject(new Error('silent')), pause };

describe('of two responses', () => {
  test.each<[string, ClusterAnswer, string]>([
    ['uses one with a higher term', answer(3, 'n3'), 'n3:1'],
    ['ignores one with a lower term, even if it came later', answer(1, 'n1'), 'n2:1'],
    ['ignores one of the same term without a leader', answer(2, undefined), 'n2:1'],
  ])('%s', (_what, second, leader) => {
    const directory = new Directory(['seed:1'], silent);
    directory.update(answer(2, 'n2'));
    directory.update(second);
    expect(directory.leader).toBe(leader);
  });

  test.each([
    [['n1:1'], 'n1:1'],
    [['n1:1', 'n2:1'], 'n2:1'],
    [['n3:1'], 'n2:1'],
  ])('uses a lower term if only its leader is connected: %j', (connected, leader) => {
    const directory = new Directory(['seed:1'], { ...silent, isConnected: (address) => connected.includes(address) });
    directory.update(answer(2, 'n2'));
    directory.update(answer(1, 'n1'));
    expect(directory.leader).toBe(leader);
  });

  test('has no leader after a response with a higher term and without a leader', () => {
    const directory = new Directory(['seed:1'], silent);
    directory.update(answer(2, 'n2'));
    directory.update(answer(3, undefined));
    expect([directory.leader, directory.term]).toEqual([undefined, 3]);
  });
});

test('uses a hint until a response replaces it, and reports only changes', () => {
  const directory = new Directory(['seed:1'], silent);
  let changes = 0;
  const forget = directory.onChange(() => {
    changes += 1;
  });
  directory.update(answer(2, 'n2'));
  directory.update(answer(2, 'n2'));
  expect(changes).toBe(1);
  directory.hinted({ id: 'n3', address: 'n3:1' });
  expect([directory.leader, directory.servers.length, changes]).toEqual(['n3:1', 3, 2]);
  directory.update(answer(3, 'n1'));
  expect([directory.leader, changes]).toEqual(['n1:1', 3]);
  forget();
  directory.update(answer(4, 'n2'));
  expect(changes).toBe(3);
  expect(directory.addresses).toEqual(['n1:1', 'n2:1', 'n3:1', 'seed:1']);
});

test('does not wait for a silent server, and shares the refresh with other callers', async () => {
  let asked = 0;
  const directory = new Directory(['a:1', 'b:1'], {
    ask: () => {
      asked += 1;
      return asked === 1 ? new Promise<never>(() => {}) : Promise.resolve(answer(1, 'n1'));
    },
    pause,
  });
  expect(await Promise.all([directory.refresh(), directory.refresh()])).toEqual([true, true]);
  expect(asked).toBe(2);
});

test('reports that no server responded, and why', async () => {
  const directory = new Directory(['a:1'], silent);
  expect(await directory.refresh()).toBe(false);
  expect(directory.trouble).toEqual(new Error('silent'));
});

test('seeks a leader of a later term, and reports it even at the same address', async () => {
  const asked: (number | undefined)[] = [];
  const directory = new Directory(['a:1'], {
    ask: async (minLeaderTerm) => {
      asked.push(minLeaderTerm);
      return answer(3, asked.length > 2 ? 'n2' : undefined);
    },
    pause,
  });
  directory.update(answer(2, 'n2'));
  let elected = 0;
  directory.onLeaderReady(() => {
    elected += 1;
  });
  await Promise.all([directory.seekLeader(), directory.seekLeader()]);
  expect([...new Set(asked)]).toEqual([3]);
  expect([directory.term, elected]).toEqual([3, 1]);
});

describe('a search for a leader, while the leader is silent', () => {
  /** `respond` gives the responses of the followers to all questions so far. */
  function searching() {
    const waiting: ((answer: ClusterAnswer) => void)[] = [];
    let turn = 0;
    const ask = () =>
      new Promise<ClusterAnswer>((resolve) => {
        turn += 1;
        if (turn % 3 !== 0) waiting.push(resolve);
      });
    const directory = new Directory([], { ask, pause });
    directory.update(answer(2, 'n2'));
    void directory.seekLeader();
    const respond = async (response: ClusterAnswer): Promise<void> => {
      for (const resolve of waiting.splice(0)) resolve(response);
      await setImmediate();
    };
    return { directory, waiting, respond };
  }

  test('does not hold up the next search', async () => {
    const { directory, respond } = searching();
    await respond(answer(2, 'n2'));
    void directory.seekLeader();
    await respond(answer(3, 'n3'));
    expect(directory.leader).toBe('n3:1');
  });

  test('goes on if there was a new reason for it shortly before its end', async () => {
    const { directory, respond } = searching();
    void directory.seekLeader();
    await respond(answer(2, 'n2'));
    await respond(answer(3, 'n3'));
    expect(directory.leader).toBe('n3:1');
  });

  test.each([
    ['with the next leader', [answer(3, 'n3')]],
    ['if the leader stays', [answer(2, 'n2'), answer(2, 'n2')]],
  ])('ends %s', async (_when, responses) => {
    const { directory, waiting, respond } = searching();
    void directory.seekLeader();
    for (const response of responses) await respond(response);
    expect(waiting).toEqual([]);
  });
});

test('keeps a hint until the response to a later question replaces it', async () => {
  const directory = new Directory(['a:1'], {
    ask: () => setImmediate({ ...answer(2, 'n2'), batchBytesMax: 8e6 }),
    pause,
    askedMax: 1,
  });
  directory.update(answer(2, 'n2'));
  const earlier = directory.refresh();
  await Promise.resolve();
  directory.hinted({ id: 'n3', address: 'n3:1' });
  await earlier;
  expect([directory.leader, directory.batchBytesMax]).toEqual(['n3:1', 8e6]);
  await directory.refresh();
  expect(directory.leader).toBe('n2:1');
});
