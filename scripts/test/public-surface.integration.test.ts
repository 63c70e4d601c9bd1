import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { forbiddenAdditions } from '../compatibility/additions.js';
import { Sources } from '../compatibility/sources.js';
import { type Surface, surfaceOf } from '../compatibility/surface.js';
import { differences, formatList, parseList } from '../compatibility/surface-list.js';
import { checkOut } from '../compatibility/tree.js';

/** A release, so that the texts below stay as they are. */
const commit = '7b96f092';

interface Addition {
  readonly what: string;
  /** Without `after`, the text is appended to the file, which need not exist. */
  readonly edits: readonly { readonly file: string; readonly after?: string; readonly text: string }[];
  /** What the list lacks. */
  readonly unlisted: readonly string[];
  /** Why the list must not get it. */
  readonly refusal?: string;
}

const closed = 'is new in a part of the agent, so it must be @internal';
const undocumented = "is a new export, so its package's README must describe it";

const additions: readonly Addition[] = [
  {
    what: 'an export that its README describes',
    edits: [
      { file: 'packages/record/src/index.ts', text: 'export function described(): void {}' },
      { file: 'packages/record/README.md', text: '`described()` does nothing.\n' },
    ],
    unlisted: ['described (@commitlog/record)'],
  },
  {
    what: 'an export that only an example in its README has',
    edits: [
      { file: 'packages/record/src/index.ts', text: 'export function shown(): void {}' },
      { file: 'packages/record/README.md', text: '```ts\nshown();\n```\n`shownLater` has a longer name.\n' },
    ],
    unlisted: ['shown (@commitlog/record)'],
    refusal: undocumented,
  },
  {
    what: 'a generated export',
    edits: [{ file: 'packages/api/src/generated/commitlog/admin/v1/admin.ts', text: 'export interface Ping {}' }],
    unlisted: ['adminV1.Ping (@commitlog/api)', 'adminV1.Ping (@commitlog/api/client)'],
  },
  {
    what: 'nested members in an open package',
    edits: [
      { file: 'packages/log/src/retention.ts', after: 'interface RetentionPolicy {', text: 'keep?: { last: number };' },
    ],
    unlisted: ['RetentionPolicy.keep (@commitlog/log)', 'RetentionPolicy.keep.last (@commitlog/log)'],
  },
  {
    what: 'a type that an open package exposes without exporting it',
    edits: [
      { file: 'packages/record/src/builder.ts', after: 'class BatchBuilder {', text: 'usage?: Usage;' },
      { file: 'packages/record/src/builder.ts', text: 'interface Usage { bytes: number }' },
    ],
    unlisted: [
      'BatchBuilder.usage (@commitlog/record)',
      '@commitlog/record, not exported',
      'Usage (@commitlog/record, not exported)',
    ],
  },
  {
    what: 'a published package',
    edits: [{ file: 'packages/open/package.json', text: '{ "name": "@commitlog/open" }' }],
    unlisted: ['@commitlog/open'],
  },
  {
    what: 'an export of a closed package, although its README describes it',
    edits: [
      { file: 'packages/catalog/src/index.ts', text: 'export const plantedMax = 1;' },
      { file: 'packages/catalog/README.md', text: '`plantedMax` is 1.\n' },
    ],
    unlisted: ['plantedMax (@commitlog/catalog)'],
    refusal: closed,
  },
  {
    what: 'static and protected members in a closed package',
    edits: [
      { file: 'packages/catalog/src/placer.ts', after: 'class Placer {', text: 'static a = 1; protected b(): void {}' },
    ],
    unlisted: ['Placer.a (@commitlog/catalog)', 'Placer.b (@commitlog/catalog)'],
    refusal: closed,
  },
  {
    what: 'a member of a class that a closed package exposes without exporting it',
    edits: [{ file: 'packages/groups/src/state/group.ts', after: 'export class Group {', text: 'planted = 1;' }],
    unlisted: ['Group.planted (@commitlog/groups, not exported)'],
    refusal: closed,
  },
  {
    what: 'a member in a closed entry point, although an open one has an alias',
    edits: [{ file: 'packages/api/src/protocol-numbers.ts', after: 'const protocolNumbers = {', text: 'next: 18,' }],
    unlisted: ['protocolNumbers.next (@commitlog/api/peer)'],
    refusal: closed,
  },
  {
    what: 'a re-export in a closed entry point',
    edits: [{ file: 'apps/agent/src/components.ts', text: "export { openLog } from '@commitlog/log';" }],
    unlisted: ['openLog (@commitlog/agent/components)'],
    refusal: closed,
  },
  {
    what: 'internal and private names',
    edits: [
      { file: 'packages/catalog/src/index.ts', text: '/** @internal */ export const hiddenMax = 1;' },
      { file: 'packages/catalog/src/index.ts', text: '/** @internal */ export class Hidden { c = 1 }' },
      { file: 'apps/agent/src/components.ts', text: "/** @internal */ export { readLog } from '@commitlog/log';" },
      { file: 'packages/catalog/src/internal.ts', text: 'export const wiredMax = 1;' },
      {
        file: 'packages/catalog/src/placer.ts',
        after: 'class Placer {',
        text: '/** @internal */ d?: { e: number }; #f = 1; private g(): void { const local = { h: 1 }; }',
      },
      {
        file: 'packages/api/src/protocol-numbers.ts',
        after: 'const protocolNumbers = {',
        text: '/** @internal */ hidden: 18,',
      },
      { file: 'packages/inner/package.json', text: '{ "name": "@commitlog/inner", "private": true }' },
    ],
    unlisted: [],
  },
];

let released: Surface;
let planted: Surface;

// One comparison for all additions, because it reads two whole trees.
beforeAll(() => {
  const [release, tree] = [checkOut(commit), checkOut(commit)];
  for (const { file, after, text } of additions.flatMap(({ edits }) => edits)) {
    const path = join(tree, file);
    mkdirSync(dirname(path), { recursive: true });
    if (after === undefined) appendFileSync(path, `${text}\n`);
    else {
      const source = readFileSync(path, 'utf8');
      if (!source.includes(after)) throw new Error(`expected ${after} in ${file}`);
      writeFileSync(path, source.replace(after, `${after}\n${text}`));
    }
  }
  const sources = new Sources([release, tree]);
  [released, planted] = [surfaceOf(sources, release), surfaceOf(sources, tree)];
}, 300_000);

const listOf = (surface: Surface): ReturnType<typeof parseList> => parseList(formatList(surface));

test.each(additions.filter(({ unlisted }) => unlisted.length > 0))('reports $what', ({ unlisted, refusal }) => {
  const lacking = unlisted.map((name) => `${name}: is public, but not listed`);
  expect(differences(listOf(released), planted)).toEqual(expect.arrayContaining(lacking));
  const refusals = forbiddenAdditions(released, planted).filter((each) => unlisted.includes(each.split(': ')[0]!));
  expect(refusals).toEqual(refusal === undefined ? [] : unlisted.map((name) => `${name}: ${refusal}`));
});

test('reports neither internal names, nor what has not changed', () => {
  const expected = additions.flatMap(({ unlisted }) => unlisted);
  const reported = differences(listOf(released), planted).map((each) => each.split(': ')[0]!);
  expect(reported.toSorted()).toEqual(expected.toSorted());
});

test('accepts a tree once its surface is written to the list', () => {
  expect(differences(listOf(planted), planted)).toEqual([]);
});

test('reports a listed name that is no longer public', () => {
  expect(differences(listOf(planted), released)).toContain('described (@commitlog/record): is listed, but not public');
});
