import type { OpenFile } from '@commitlog/runtime';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { pageBytes } from '../../src/disk/content.js';
import { type Fault, faults, SeededRandom, SimulatedDisk } from '../../src/index.js';

let disk: SimulatedDisk;
beforeEach(async () => {
  disk = new SimulatedDisk();
  await disk.files.makeDirectory('/data');
});

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function write(path: string, content: string | Uint8Array, position = 0): Promise<OpenFile> {
  const isThere = disk.paths().includes(path);
  const file = await disk.files.open(path, isThere ? 'write' : 'create');
  file.write([typeof content === 'string' ? bytes(content) : content], position);
  return file;
}

/** The content of each path on a disk, for comparison. */
function contents(found: SimulatedDisk): Record<string, string> {
  return Object.fromEntries(found.paths().map((path) => [path, Buffer.from(found.bytesOf(path)).toString('latin1')]));
}

function statesOf(fault: Fault, variantsMax = 64): Record<string, string>[] {
  const states = disk.crashStates({ random: new SeededRandom('crash'), faults: [fault], variantsMax });
  return [...states].map((state) => contents(state.disk));
}

/** The content of one file in each state of a fault; `undefined` if it has no name. */
const variantsOf = (fault: Fault, path: string, variantsMax?: number): (string | undefined)[] =>
  statesOf(fault, variantsMax).map((state) => state[path]);

describe('after a power cut, a new file that was not synced', () => {
  beforeEach(async () => {
    await write('/data/a', 'text');
  });

  test('has all of its data with the fault `kept`', () => expect(variantsOf('kept', '/data/a')).toEqual(['text']));
  test('does not exist with `lost`', () => expect(variantsOf('lost', '/data/a')).toEqual([undefined]));
  test('exists and is empty with `bytes-lost`', () => expect(variantsOf('bytes-lost', '/data/a')).toEqual(['']));
  test('has no name with `names-lost`', () => expect(variantsOf('names-lost', '/data/a')).toEqual([undefined]));
  test('ends after any byte with `torn`', () => expect(variantsOf('torn', '/data/a')).toEqual(['', 't', 'te', 'tex']));
  test('has its full length, but only zeros, with `zeros`', () =>
    expect(variantsOf('zeros', '/data/a')).toEqual(['\0\0\0\0']));
  test('has its only page or none with `pages`', () => expect(variantsOf('pages', '/data/a')).toEqual(['']));
  test('keeps its data, but not its name, if it was synced', async () => {
    await (await disk.files.open('/data/a', 'read')).sync();
    expect(variantsOf('lost', '/data/a')).toEqual([undefined]);
    expect(variantsOf('bytes-lost', '/data/a')).toEqual([]);
  });
  test('keeps its name, but not its data, if its directory was synced', async () => {
    await disk.files.syncDirectory('/data');
    expect(variantsOf('lost', '/data/a')).toEqual(['']);
    expect(variantsOf('names-lost', '/data/a')).toEqual([]);
  });
});

describe('after a power cut, a file with several writes', () => {
  test('with `torn`, ends within any write, and loses the later writes', async () => {
    const file = await write('/data/a', 'ab');
    file.write([bytes('cd')], 2);
    expect(variantsOf('torn', '/data/a')).toEqual(['', 'a', 'ab', 'abc']);
  });

  test('with `torn`, ends at or next to the limits of buffers and pages in a long write', async () => {
    const file = await disk.files.open('/data/a', 'create');
    file.write([new Uint8Array(1_000).fill(1), new Uint8Array(9_000).fill(1)], 0);
    const lengths = variantsOf('torn', '/data/a').map((found) => found?.length);
    expect(lengths).toEqual(
      expect.arrayContaining([0, 1, 999, 1_000, 1_001, 4_095, 4_096, 4_097, 8_191, 8_192, 8_193, 9_999]),
    );
    expect(lengths.length).toBeGreaterThan(40);
    expect(lengths).not.toContain(10_000);
  });

  test('with `pages`, has any combination of its pages, and zeros in the gaps', async () => {
    const page = (letter: string): Uint8Array => new Uint8Array(pageBytes).fill(letter.charCodeAt(0));
    const file = await write('/data/a', Buffer.concat([page('a'), page('b')]));
    file.write([page('c')], 2 * pageBytes);
    const summary = (found: string | undefined): string =>
      [0, 1, 2].map((at) => found?.[at * pageBytes]?.replace('\0', '0') ?? '-').join('');
    const found = variantsOf('pages', '/data/a').map(summary);
    expect(found.sort()).toEqual(['---', '00c', '0b-', '0bc', 'a--', 'a0c', 'ab-']);
  });

  test('with `pages`, has the old data where an overwritten page is lost', async () => {
    disk.place('/data/a', new Uint8Array(2 * pageBytes).fill(1));
    await write('/data/a', new Uint8Array(2 * pageBytes).fill(2));
    const found = variantsOf('pages', '/data/a').map((content) => [content?.charCodeAt(0), content?.charCodeAt(5_000)]);
    expect(found.map(String).sort()).toEqual(['1,1', '1,2', '2,1']);
  });

  test('with `pages`, may have a later write although an earlier one to another file is lost', async () => {
    disk.place('/data/data', bytes('old'));
    disk.place('/data/mark', bytes('old'));
    await write('/data/data', 'new');
    await write('/data/mark', 'new');
    expect(statesOf('pages')).toContainEqual({ '/data/data': 'old', '/data/mark': 'new' });
  });

  test('with `zeros`, has its full length, and data only in the first pages', async () => {
    disk.place('/data/a', bytes('old'));
    await write('/data/a', new Uint8Array(2 * pageBytes).fill(7), 3);
    const found = variantsOf('zeros', '/data/a');
    expect(found.map((content) => content?.length)).toEqual([8_195, 8_195, 8_195]);
    const sevens = found.map((content) => (content?.split('\x07').length ?? 0) - 1);
    expect(sevens).toEqual([0, pageBytes - 3, 2 * pageBytes - 3]);
    expect(found.every((content) => content?.startsWith('old'))).toBe(true);
  });

  test('has no variant of `zeros` if it has not grown', async () => {
    disk.place('/data/a', bytes('old text'));
    await write('/data/a', 'new');
    expect(variantsOf('zeros', '/data/a')).toEqual([]);
  });

  test('may lose a truncation, or only the write after it', async () => {
    disk.place('/data/a', bytes('long old text'));
    const file = await disk.files.open('/data/a', 'write');
    await file.resize(4);
    file.write([bytes(' new')], 4);
    expect(variantsOf('lost', '/data/a')).toEqual(['long old text']);
    expect(variantsOf('torn', '/data/a')).toEqual(expect.arrayContaining(['long old text', 'long', 'long n']));
    expect(new Set(variantsOf('pages', '/data/a'))).toEqual(new Set(['long', 'long new text', 'long old text']));
  });
});

test('only `mixed` tears one file, loses the data of another, and the name of a third', async () => {
  disk.place('/data/b', bytes('old'));
  await write('/data/a', 'torn');
  await write('/data/b', 'new');
  await write('/data/c', 'nameless');
  const isSuchAState = (state: Record<string, string>): boolean =>
    ['t', 'to', 'tor'].includes(state['/data/a'] ?? '') && state['/data/b'] === 'old' && !('/data/c' in state);
  expect(statesOf('mixed', 500).some(isSuchAState)).toBe(true);
  const others = faults.filter((fault) => fault !== 'mixed');
  expect(others.some((fault) => statesOf(fault, 500).some(isSuchAState))).toBe(false);
});

describe('after a power cut, changed names', () => {
  test('a file replaced by renaming a synced one is the old or the new one, complete', async () => {
    disk.place('/data/MANIFEST', bytes('old'));
    const file = await write('/data/MANIFEST.new', 'new');
    await file.sync();
    await disk.files.rename('/data/MANIFEST.new', '/data/MANIFEST');
    for (const fault of faults) expect(['old', 'new']).toContain(statesOf(fault)[0]?.['/data/MANIFEST'] ?? 'old');
    expect(new Set(variantsOf('names-lost', '/data/MANIFEST'))).toEqual(new Set(['old', 'new']));
  });

  test('a file replaced by renaming an unsynced one may be empty', async () => {
    disk.place('/data/MANIFEST', bytes('old'));
    await write('/data/MANIFEST.new', 'new');
    await disk.files.rename('/data/MANIFEST.new', '/data/MANIFEST');
    expect(variantsOf('bytes-lost', '/data/MANIFEST')).toEqual(['']);
    expect(variantsOf('torn', '/data/MANIFEST')).toContain('n');
  });

  test('a later change may be kept although an earlier one is lost', async () => {
    disk.place('/data/old', bytes('old'));
    await (await write('/data/new', 'new')).sync();
    await disk.files.remove('/data/old');
    expect(statesOf('names-lost')).toEqual(
      expect.arrayContaining([{ '/data/old': 'old' }, { '/data/new': 'new', '/data/old': 'old' }, {}]),
    );
  });

  test('a file that was created and removed may exist', async () => {
    await (await write('/data/a', 'text')).sync();
    await disk.files.remove('/data/a');
    expect(statesOf('names-lost')).toEqual([{}, { '/data/a': 'text' }, {}]);
  });

  test('a rename that is kept without earlier ones removes no other file', async () => {
    disk.place('/data/a', bytes('one'));
    await disk.files.rename('/data/a', '/data/b');
    await (await write('/data/a', 'two')).sync();
    await disk.files.rename('/data/a', '/data/c');
    expect(statesOf('names-lost')).toContainEqual({ '/data/a': 'one', '/data/c': 'two' });
  });

  test('a removed file may exist again, with its data', async () => {
    disk.place('/data/a', bytes('back'));
    await disk.files.remove('/data/a');
    expect(variantsOf('lost', '/data/a')).toEqual(['back']);
    await disk.files.syncDirectory('/data');
    expect(variantsOf('lost', '/data/a')).toEqual([]);
  });

  test('a rename between directories that is kept in part leaves two files, or none', async () => {
    await disk.files.makeDirectory('/other');
    disk.place('/data/a', bytes('text'));
    await disk.files.rename('/data/a', '/other/b');
    const found = [...disk.crashStates({ random: new SeededRandom(1), faults: ['names-lost'] })];
    expect(found.map((state) => state.disk.paths())).toEqual(expect.arrayContaining([['/data/a', '/other/b'], []]));
    const both = found.find((state) => state.disk.paths().length === 2)!.disk;
    (await both.files.open('/data/a', 'write')).write([bytes('T')], 0);
    expect(contents(both)).toEqual({ '/data/a': 'Text', '/other/b': 'text' });
    expect(both.usedBytes).toBe(8);
  });

  test('a directory exists if `makeDirectory` had returned', async () => {
    await disk.files.makeDirectory('/data/x/y');
    for (const { disk: found } of disk.crashStates({ random: new SeededRandom(1) })) {
      expect(await found.files.list('/data/x')).toEqual(['y']);
    }
  });

  test('a directory replaces a removed file whose removal is not durable', async () => {
    disk.place('/data/x', bytes('file'));
    await disk.files.remove('/data/x');
    await disk.files.makeDirectory('/data/x');
    for (const { disk: found } of disk.crashStates({ random: new SeededRandom(1) })) {
      expect(await found.files.list('/data/x')).toEqual([]);
    }
  });
});

describe('the states', () => {
  test('are independent disks, on which everything is durable', async () => {
    await write('/data/a', 'text');
    const crashed = disk.crash('torn', new SeededRandom(1));
    const before = contents(crashed);
    await write('/data/a', 'more');
    expect(contents(crashed)).toEqual(before);
    for (const fault of faults) expect(contents(crashed.crash(fault, new SeededRandom(2)))).toEqual(before);
    const again = await crashed.files.open('/data/a', 'write');
    again.write([bytes('crashed')], 0);
    expect(contents(disk)).toEqual({ '/data/a': 'more' });
  });

  test('do not change with the disk while they are iterated', async () => {
    const file = await write('/data/a', 'then');
    const states = disk.crashStates({ random: new SeededRandom(1), faults: ['kept'] });
    file.write([bytes('now ')], 0);
    expect([...states].map((state) => contents(state.disk))).toEqual([{ '/data/a': 'then' }]);
  });

  test('are a single one if everything is synced', () => {
    disk.place('/data/a', bytes('text'));
    expect([...disk.crashStates({ random: new SeededRandom(1) })].map(({ fault }) => fault)).toEqual(['kept']);
    expect(contents(disk.crash('torn', new SeededRandom(1)))).toEqual({ '/data/a': 'text' });
  });

  test('are at most the requested number for each fault', async () => {
    for (let file = 0; file < 10; file++) await write(`/data/${file}`, new Uint8Array(20_000));
    for (const fault of faults) {
      const count = statesOf(fault, 20).length;
      expect(count).toBeGreaterThan(0);
      expect(count).toBeLessThanOrEqual(20);
    }
  });

  test('describe which variant they are', async () => {
    await write('/data/a', 'ab');
    const states = [...disk.crashStates({ random: new SeededRandom(1), faults: ['torn', 'names-lost'] })];
    expect(states.map(({ fault, description }) => `${fault}: ${description}`)).toEqual([
      'torn: /data/a: pending change 1 of 1 torn after 0 bytes',
      'torn: /data/a: pending change 1 of 1 torn after 1 bytes',
      'names-lost: names written back: none of 1',
    ]);
  });
});

/** Any program, as a list of actions. */
const name = fc.constantFrom('/data/a', '/data/b', '/data/c');
const action = fc.oneof(
  fc.record({
    kind: fc.constant('write' as const),
    path: name,
    position: fc.integer({ min: 0, max: 9_000 }),
    length: fc.integer({ min: 1, max: 9_000 }),
  }),
  fc.record({ kind: fc.constant('resize' as const), path: name, length: fc.integer({ min: 0, max: 9_000 }) }),
  fc.record({ kind: fc.constant('rename' as const), path: name, to: name }),
  fc.record({ kind: fc.constantFrom('remove' as const, 'sync' as const), path: name }),
  fc.record({ kind: fc.constant('syncDirectory' as const) }),
);
type Action = typeof action extends fc.Arbitrary<infer Value> ? Value : never;

/** A file in the simplest model: its content, and its content at the last sync. */
interface ModelFile {
  cached: string;
  durable: string;
}

/** Runs a program on the simulated disk and on the model. */
async function run(steps: readonly Action[]): Promise<{ target: SimulatedDisk; names: Names; durableNames: Names }> {
  const target = new SimulatedDisk();
  const { files } = target;
  const names: Names = new Map();
  let durableNames: Names = new Map();
  await files.makeDirectory('/data');
  for (const [at, step] of steps.entries()) {
    if (step.kind === 'syncDirectory') {
      await files.syncDirectory('/data');
      durableNames = new Map(names);
      continue;
    }
    const known = names.get(step.path);
    if (step.kind === 'rename' || step.kind === 'remove') {
      if (known === undefined) continue;
      await (step.kind === 'rename' ? files.rename(step.path, step.to) : files.remove(step.path));
      names.delete(step.path);
      if (step.kind === 'rename') names.set(step.to, known);
      continue;
    }
    const model = known ?? { cached: '', durable: '' };
    names.set(step.path, model);
    const file = await files.open(step.path, known === undefined ? 'create' : 'write');
    if (step.kind === 'write') {
      file.write([new Uint8Array(step.length).fill(at + 1)], step.position);
      const before = model.cached.slice(0, step.position).padEnd(step.position, '\0');
      const written = String.fromCharCode(at + 1).repeat(step.length);
      model.cached = before + written + model.cached.slice(step.position + step.length);
    } else if (step.kind === 'resize') {
      await file.resize(step.length);
      model.cached = model.cached.slice(0, step.length).padEnd(step.length, '\0');
    } else {
      await file.sync();
      model.durable = model.cached;
    }
    await file.close();
    if (at % 3 === 0) target.image();
  }
  return { target, names, durableNames };
}

type Names = Map<string, ModelFile>;

/** The files of the model, for comparison with `contents`. */
function modelled(names: Names, bytesOf: 'cached' | 'durable'): Record<string, string> {
  return Object.fromEntries([...names].map(([path, file]) => [path, file[bytesOf]]));
}

/** Compares two disks in a form that fast-check can shrink quickly. */
function expectSame(found: Record<string, string>, expected: Record<string, string>): void {
  const paths = Object.keys(expected);
  expect(Object.keys(found).length).toBe(paths.length);
  expect(paths.every((path) => found[path] === expected[path])).toBe(true);
}

const program = fc.array(action, { maxLength: 25, size: 'max' });

describe('for any program', () => {
  const found = (target: SimulatedDisk, fault: Fault): Record<string, string> =>
    contents(target.crash(fault, new SeededRandom(1)));

  test('a power cut keeps data up to the last `sync`, and names up to `syncDirectory`', async () => {
    await fc.assert(
      fc.property(program, async (steps) => {
        const { target, names, durableNames } = await run(steps);
        expectSame(contents(target), modelled(names, 'cached'));
        expectSame(contents(target.clone()), modelled(names, 'cached'));
        expectSame(found(target, 'kept'), modelled(names, 'cached'));
        expectSame(found(target, 'bytes-lost'), modelled(names, 'durable'));
        expectSame(found(target, 'lost'), modelled(durableNames, 'durable'));
      }),
    );
  });

  test('no fault loses anything once the files and their directory are synced', async () => {
    await fc.assert(
      fc.property(program, async (steps) => {
        const { target, names } = await run(steps);
        for (const path of target.paths()) await (await target.files.open(path, 'read')).sync();
        await target.files.syncDirectory('/data');
        for (const state of target.crashStates({ random: new SeededRandom(1), variantsMax: 8 })) {
          expectSame(contents(state.disk), modelled(names, 'cached'));
        }
      }),
    );
  });

  test('no fault changes a synced file while others are not synced', async () => {
    await fc.assert(
      fc.property(program, async (steps) => {
        const { target } = await run(steps);
        target.place('/safe', bytes('synced'));
        for (const state of target.crashStates({ random: new SeededRandom(1), variantsMax: 4 })) {
          expect(contents(state.disk)['/safe']).toBe('synced');
        }
      }),
      { numRuns: 30 },
    );
  });

  test('the used bytes are the sum of the lengths of the files', async () => {
    await fc.assert(
      fc.property(program, async (steps) => {
        const { target, names } = await run(steps);
        const length = (files: Record<string, string>): number => Object.values(files).join('').length;
        expect(target.usedBytes).toBe(length(modelled(names, 'cached')));
        expect(target.clone().usedBytes).toBe(target.usedBytes);
        const crashed = target.crash('mixed', new SeededRandom(1));
        expect(crashed.usedBytes).toBe(length(contents(crashed)));
      }),
    );
  });

  test('a seed repeats the states in the same order, and reading them changes nothing', async () => {
    await fc.assert(
      fc.property(program, fc.string(), async (steps, seed) => {
        const { target } = await run(steps);
        const look = (): string => {
          const states = [...target.crashStates({ random: new SeededRandom(seed), variantsMax: 8 })];
          return JSON.stringify(states.map((state) => [state.fault, state.description, contents(state.disk)]));
        };
        const first = look();
        expect(look() === first).toBe(true);
      }),
      { numRuns: 30 },
    );
  });

  test('each variant of a fault appears once', async () => {
    await fc.assert(
      fc.property(program, async (steps) => {
        const { target } = await run(steps);
        for (const fault of ['torn', 'pages', 'names-lost'] as const) {
          const states = [...target.crashStates({ random: new SeededRandom(1), faults: [fault], variantsMax: 16 })];
          expect(new Set(states.map(({ description }) => description)).size).toBe(states.length);
        }
      }),
      { numRuns: 30 },
    );
  });
});
