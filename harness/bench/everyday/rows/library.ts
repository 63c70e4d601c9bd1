/** `@commitlog/log` from the sources of a checkout, compared with LevelDB, which syncs each put. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { installFromNpm } from '../../../tools/cache.js';
import { checkEqual, inBulks, newName, numberedValue } from '../inputs.js';
import { latency, rate } from '../measures.js';
import { onBoth, type Row, type SystemOf } from '../row.js';

/** Opens the store in a directory. */
type Open = (dir: string) => Promise<Store>;

interface Store {
  /** The numbers count from 0. */
  append(number: number): Promise<unknown>;
  count(): Promise<number>;
  close(): Promise<unknown>;
}

const log: SystemOf<Open> = (checkout) => ({
  title: 'Commitlog',
  nodes: { nodes: 0 },
  prepare: async () => undefined,
  async start() {
    const load = <Module>(path: string): Promise<Module> =>
      import(pathToFileURL(join(checkout, 'packages', path)).href);
    const { openLog } = await load<typeof import('@commitlog/log')>('log/src/index.ts');
    const { encodeBatch } = await load<typeof import('@commitlog/record')>('record/src/index.ts');
    const { nodeFiles, nodeClock } = await load<typeof import('@commitlog/runtime/node')>('runtime/src/node/index.ts');
    return async (dir) => {
      const opened = await openLog({ dir }, { files: nodeFiles, clock: nodeClock });
      return {
        append: (number) => opened.append(encodeBatch([{ value: numberedValue(number) }])),
        count: () => lengthOf(opened.records({ from: { offset: 0 } })),
        close: () => opened.close(),
      };
    };
  },
});

const installLevel = (): Promise<string> => installFromNpm('classic-level', '3.0.0');
const level: SystemOf<Open> = () => ({
  title: 'LevelDB',
  nodes: { nodes: 0 },
  prepare: () => installLevel().then(() => undefined),
  async start() {
    const { ClassicLevel } = createRequire(`${await installLevel()}/`)('classic-level');
    return async (dir) => {
      const database = new ClassicLevel(dir, { valueEncoding: 'buffer' });
      await database.open();
      return {
        append: (number) => database.put(`${number}`.padStart(10, '0'), numberedValue(number), { sync: true }),
        count: () => lengthOf(database.keys()),
        close: () => database.close(),
      };
    };
  },
});
const both = onBoth(log, level);

export const libraryRows: readonly Row[] = [
  {
    name: 'library/appends-64',
    title: 'appends to `@commitlog/log`, 64 at a time',
    ...both(async (open, { cluster, afterwards }) => {
      const store = await open(join(cluster.dir, newName()));
      let appended = 0;
      afterwards(() => checkAndClose(store, appended));
      return rate(64, () => store.append(appended++));
    }),
  },
  {
    name: 'library/reopen',
    title: 'closing and opening a log of `@commitlog/log` with 10,000 records',
    ...both(async (open, { cluster, scaled, afterwards }) => {
      const [dir, count] = [join(cluster.dir, newName()), scaled(10_000)];
      let store = await open(dir);
      await inBulks(0, count, (numbers) => Promise.all(numbers.map((number) => store.append(number))));
      afterwards(() => checkAndClose(store, count));
      return latency(async () => {
        await store.close();
        store = await open(dir);
      });
    }),
  },
];

async function checkAndClose(store: Store, count: number): Promise<void> {
  checkEqual('records', count, await store.count());
  await store.close();
}

async function lengthOf(items: AsyncIterable<unknown>): Promise<number> {
  let length = 0;
  for await (const _ of items) length += 1;
  return length;
}
