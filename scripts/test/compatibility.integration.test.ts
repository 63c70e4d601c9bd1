import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { findBreaks } from '../compatibility/breaks.js';
import { commandBreaks } from '../compatibility/commands.js';
import { Sources } from '../compatibility/sources.js';
import { checkOut } from '../compatibility/tree.js';

/** A release, so that the texts below stay as they are. */
const commit = 'e5a0065e';

interface Change {
  readonly what: string;
  readonly file: string;
  readonly from: string | RegExp;
  readonly to: string;
  /** What the check must report. */
  readonly breaks: readonly string[];
}

const changes: readonly Change[] = [
  {
    what: 'a removed export',
    file: 'apps/agent/src/components.ts',
    from: 'encodeGroup,',
    to: '',
    breaks: ['@commitlog/agent/components encodeGroup: is not exported'],
  },
  {
    what: 'a class that is now exported only as a type',
    file: 'apps/agent/src/components.ts',
    from: 'GroupCoordinator,',
    to: 'type GroupCoordinator,',
    breaks: ['@commitlog/agent/components GroupCoordinator: is not exported'],
  },
  {
    what: 'a removed member of a class',
    file: 'packages/record/src/builder.ts',
    from: 'get capacityBytes()',
    to: 'get #capacityBytes()',
    breaks: ['BatchBuilder.capacityBytes: is gone'],
  },
  {
    what: 'a removed argument',
    file: 'packages/record/src/builder.ts',
    from: 'clear(baseTime?: number)',
    to: 'clear()',
    breaks: ['BatchBuilder.clear(argument 1): is gone'],
  },
  {
    what: 'a new required argument',
    file: 'packages/record/src/builder.ts',
    from: 'add(record: RecordInput)',
    to: 'add(record: RecordInput, timeMs: number)',
    breaks: ['BatchBuilder.add(argument 2): is now required'],
  },
  {
    what: 'a result that may now be missing',
    file: 'packages/record/src/builder.ts',
    from: 'get count(): number',
    to: 'get count(): number | undefined',
    breaks: ['BatchBuilder.count: was number, is number | undefined'],
  },
  {
    what: 'a removed option',
    file: 'packages/log/src/retention.ts',
    from: 'readonly ageMsMax?: number;',
    to: '',
    breaks: ['RetentionPolicy.ageMsMax: is gone'],
  },
  {
    what: 'a new required field',
    file: 'packages/log/src/retention.ts',
    from: 'export interface RetentionPolicy {',
    to: '$& readonly recordsMax: number;',
    breaks: ['RetentionPolicy.recordsMax: is now required'],
  },
  {
    what: 'a removed error code',
    file: 'packages/record/src/errors.ts',
    from: "| 'body-checksum'",
    to: '',
    breaks: ['BatchErrorCode: lacks "body-checksum"'],
  },
  {
    what: 'a removed error code of the command line',
    file: 'apps/cli/src/errors.ts',
    from: "| 'wrong-file'",
    to: '',
    breaks: ['CommandErrorCode: lacks "wrong-file"'],
  },
  {
    what: 'a removed setting',
    file: 'apps/agent/src/configuration/settings.ts',
    from: 'readonly zone: Setting<string>;',
    to: '',
    breaks: [
      'SettingPath: lacks "zone"',
      ...[
        'AgentSettings',
        'Configuration',
        'TestCluster.startNode(argument 2)',
        'TestClusterInit.settings',
        'createAgent(argument 1)',
      ].map((owner) => `${owner}.zone: is gone`),
    ],
  },
  {
    what: 'a removed RPC',
    file: 'packages/api/proto/log/v1/groups.proto',
    from: /rpc DeleteGroup\(.*?\n {2}\}/s,
    to: '',
    breaks: ['proto/log/v1/groups.proto: Previously present RPC "DeleteGroup" on service "Groups" was deleted.'],
  },
  {
    what: 'a removed flag',
    file: 'apps/cli/src/commands/timeline.ts',
    from: /\.option\('--title <text>'.*/,
    to: '',
    breaks: ['commitlog timeline --title <value>: is gone'],
  },
  {
    what: 'a flag that is now required',
    file: 'apps/cli/src/commands/timeline.ts',
    from: ".option('--out <file>'",
    to: ".requiredOption('--out <file>'",
    breaks: ['commitlog timeline --out: is now required'],
  },
  {
    what: 'a removed command',
    file: 'apps/cli/src/commands/all.ts',
    from: 'errorsCommand(program, invocation);',
    to: '',
    breaks: ['commitlog errors: is gone', 'commitlog errors (argument 1): is gone'],
  },
  {
    what: 'a renamed metric',
    file: 'apps/agent/src/observability/metrics.ts',
    from: "'commitlog_raft_term'",
    to: "'commitlog_raft_current_term'",
    breaks: ['metric commitlog_raft_term: is gone'],
  },
  {
    what: 'wiring that a public type now leads to',
    file: 'packages/catalog/src/placer.ts',
    from: 'export class Placer {',
    to: "$& sweeper?: import('./internal.js').TaskSweeper;",
    breaks: ['Placer.sweeper: makes the wiring TaskSweeper public'],
  },
  {
    what: 'a new optional field',
    file: 'packages/log/src/retention.ts',
    from: 'export interface RetentionPolicy {',
    to: '$& readonly segmentsMax?: number;',
    breaks: [],
  },
  {
    what: 'a new error code',
    file: 'packages/record/src/errors.ts',
    from: "| 'truncated'",
    to: "$& | 'too-old'",
    breaks: [],
  },
  {
    what: 'a new member of an interface that only we implement',
    file: 'apps/agent/src/node/test-cluster.ts',
    from: 'export interface TestCluster {',
    to: '$& readonly size: number;',
    breaks: [],
  },
  {
    what: 'a removed export of /internal',
    file: 'packages/catalog/src/internal.ts',
    from: 'type NameSearch, ',
    to: '',
    breaks: [],
  },
  {
    what: 'a removed member that is marked as internal',
    file: 'packages/replicated-log/src/serving/served-log.ts',
    from: /\/\*\* @internal .*\n.*/,
    to: '',
    breaks: [],
  },
];

let found: readonly string[];

// One comparison for all changes, because it reads two whole trees.
beforeAll(async () => {
  const [release, planted] = [checkOut(commit), checkOut(commit)];
  for (const { file, from, to } of changes) {
    const text = readFileSync(join(planted, file), 'utf8');
    const changed = text.replace(from, to);
    if (changed === text) throw new Error(`expected ${from} in ${file}`);
    writeFileSync(join(planted, file), changed);
  }
  found = (await findBreaks(new Sources([release, planted]), [release], planted, ['TestCluster']))[0]!;
}, 300_000);

test.each(changes.filter(({ breaks }) => breaks.length > 0))('reports $what', ({ breaks }) => {
  expect(found).toEqual(expect.arrayContaining([...breaks]));
});

test('accepts the compatible changes, and all that has not changed', () => {
  const expected = changes.flatMap(({ breaks }) => breaks);
  expect(found.filter((each) => !expected.includes(each))).toEqual([]);
});

test('reports a command line that does not load, instead of throwing', async () => {
  const planted = checkOut(commit);
  writeFileSync(join(planted, 'apps/cli/src/commands/errors.ts'), 'export {};');
  expect(await commandBreaks(checkOut(commit), planted)).toEqual([
    expect.stringMatching(/^commitlog: does not load: .*errorsCommand/s),
  ]);
}, 60_000);

test('says how to get a commit that the clone lacks', () => {
  expect(() => checkOut('0000000')).toThrow(/no commit 0000000: .*git fetch --unshallow/);
});
