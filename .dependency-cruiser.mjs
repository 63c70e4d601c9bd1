import { builtinModules } from 'node:module';

/**
 * The layer table. The sources of a package may import only the packages in its row, so imports go
 * down only. scripts/lint/layers.mjs checks these rules.
 *
 * @type {Record<string, string[]>}
 */
export const layers = {
  // apps
  cli: [
    'backup',
    'agent',
    'client',
    'kv',
    'replicated-log',
    'raft',
    'log',
    'bucket',
    'membership',
    'auth',
    'api',
    'record',
    'timeline',
    'runtime',
  ],
  backup: ['agent', 'client', 'log', 'bucket', 'api', 'record', 'runtime'],
  agent: [
    'kafka-broker',
    'groups',
    'broker',
    'bucket',
    'catalog',
    'cluster',
    'http',
    'kafka',
    'kv',
    'replicated-log',
    'raft',
    'log',
    'membership',
    'auth',
    'api',
    'record',
    'timeline',
    'console',
    'runtime',
  ],
  // The SDK stays small.
  client: ['api', 'record', 'runtime'],
  // packages
  'kafka-broker': [
    'api',
    'auth',
    'broker',
    'cluster',
    'groups',
    'kafka',
    'kv',
    'membership',
    'raft',
    'record',
    'replicated-log',
    'runtime',
  ],
  groups: ['api', 'auth', 'broker', 'catalog', 'cluster', 'kv', 'record', 'replicated-log', 'runtime'],
  broker: ['api', 'auth', 'catalog', 'cluster', 'kv', 'raft', 'record', 'replicated-log', 'runtime', 'schedules'],
  schedules: ['api', 'record', 'runtime'],
  catalog: ['api', 'bucket', 'cluster', 'kv', 'log', 'raft', 'record', 'replicated-log', 'runtime'],
  cluster: ['api', 'auth', 'kv', 'log', 'membership', 'raft', 'record', 'replicated-log', 'runtime'],
  kv: ['replicated-log', 'raft', 'log', 'record', 'runtime'],
  'replicated-log': ['raft', 'log', 'bucket', 'record', 'runtime'],
  raft: ['record', 'runtime'],
  log: ['record', 'runtime'],
  bucket: ['record', 'runtime'],
  membership: ['runtime'],
  auth: ['runtime'],
  api: ['record', 'runtime'],
  http: ['runtime'],
  kafka: ['record', 'runtime'],
  record: ['runtime'],
  timeline: ['web-page', 'runtime'],
  console: ['web-page', 'runtime'],
  'web-page': [],
  runtime: [],
  // For tests, benchmarks and simulations only, so it is in no other row.
  simulation: ['runtime'],
};

/** Additional packages that the hostile suite of a package may import, for its test server. */
const besideForHostile = /** @type {Record<string, string[]>} */ ({ auth: ['api', 'record'] });

/** Additional packages that the tests, simulations, benchmarks and examples may import. */
const besideForTests = /** @type {Record<string, string[]>} */ ({
  client: ['agent', 'groups', 'kv'],
  groups: ['raft'],
  http: ['web-page'],
  raft: ['timeline'],
});

/** Files that may use Node.js directly. */
const mayUseNode = [
  '^packages/runtime/src/node/',
  '^apps/[^/]+/src/main\\.ts$',
  '^apps/[^/]+/src/node/',
  '^packages/simulation/src/main\\.ts$',
  '^(packages|apps)/[^/]+/sim/main\\.ts$',
  '^(packages|apps)/[^/]+/sim/[^/]+/main\\.ts$',
  '^(packages|apps)/[^/]+/(test|bench|examples|hostile)/',
  '^(harness|deploy/test)/',
];

const anyOf = (/** @type {string[]} */ names) => `^(packages|apps)/(${names.join('|')})/`;
const sourcesOf = (/** @type {string} */ name) => `^(packages|apps)/${name}/src/`;
const hostileOf = (/** @type {string} */ name) => `^(packages|apps)/${name}/hostile/`;
const sources = '^(packages|apps)/[^/]+/src/';
const workspace = '^(packages|apps)/';
const forTests = ['simulation', 'runtime'];

/** @type {import('dependency-cruiser').IForbiddenRuleType[]} */
export const forbidden = [
  ...Object.entries(layers).flatMap(([name, below]) => [
    {
      name: `imports-go-down (${name})`,
      comment: `${name} may import ${below.join(', ') || 'no other package'}: see the table in .dependency-cruiser.mjs`,
      from: { path: sourcesOf(name) },
      to: { path: workspace, pathNot: anyOf([name, ...below, 'simulation']) },
    },
    {
      name: `imports-go-down (tests of ${name})`,
      comment: `tests of ${name} may import what ${name} may, and ${[...forTests, ...(besideForTests[name] ?? [])].join(' and ')}: see the table in .dependency-cruiser.mjs`,
      from: { path: anyOf([name]), pathNot: [sourcesOf(name), hostileOf(name)] },
      to: { path: workspace, pathNot: anyOf([name, ...below, ...forTests, ...(besideForTests[name] ?? [])]) },
    },
    {
      name: `imports-go-down (hostile suite of ${name})`,
      comment: `the hostile suite of ${name} may import what its tests may, and ${(besideForHostile[name] ?? []).join(' and ') || 'nothing else'}: see the table in .dependency-cruiser.mjs`,
      from: { path: hostileOf(name) },
      to: { path: workspace, pathNot: anyOf([name, ...below, ...forTests, ...(besideForHostile[name] ?? [])]) },
    },
  ]),
  {
    name: 'package-in-the-table',
    comment: 'a package that is not in the table of .dependency-cruiser.mjs has no layer: give it a row',
    from: { path: workspace, pathNot: anyOf(Object.keys(layers)) },
    to: {},
  },
  {
    name: 'harness-is-on-top',
    comment: 'the harness runs the packages, and none of them imports it: move this file to harness/',
    from: { path: workspace },
    to: { path: '^harness/' },
  },
  {
    name: 'simulation-is-for-tests',
    comment: 'sources never import @commitlog/simulation: it is not published. Tests, benches and sim/ may',
    from: { path: sources, pathNot: sourcesOf('simulation') },
    to: { path: anyOf(['simulation']) },
  },
  {
    name: 'node-comes-in-through-main',
    comment:
      "Node's files, sockets and clocks are for mains, tests, benches and examples; everything else takes interfaces",
    from: { pathNot: mayUseNode },
    to: { path: '^packages/runtime/src/node/' },
  },
  {
    name: 'by-name-not-by-path',
    comment: 'a package reaches another by its name and declared exports, never by a relative path',
    from: { path: '^(?:packages|apps)/([^/]+)/' },
    to: { path: workspace, pathNot: '^(?:packages|apps)/$1/', dependencyTypes: ['local'] },
  },
  {
    name: 'sources-stand-alone',
    comment: 'sources never import tests, benches, scripts or anything else outside of src/: it would not be published',
    from: { path: '^((?:packages|apps)/[^/]+)/src/' },
    to: {
      pathNot: ['^$1/src/', '^(packages|apps)/(?!$1/)[^/]+/src/'],
      dependencyTypes: ['local'],
      // What a package's own `imports` name is something else once it is published: that is what
      // they are for.
      dependencyTypesNot: ['aliased-subpath-import'],
    },
  },
  {
    name: 'no-cycles',
    comment: 'of two files that import each other neither can be understood alone: move what both need into a third',
    from: {},
    to: { circular: true },
  },
  {
    name: 'found',
    comment:
      'not found, or not in the package.json of the package that imports it; of another package, only its exports are found',
    // That program runs in a project of its own.
    from: { pathNot: '^harness/kafka-clients/programs/nestjs-quickstart\\.mts$' },
    to: { couldNotResolve: true },
  },
  {
    name: 'declared',
    comment: 'not in the package.json of the package that imports it',
    from: { path: [workspace, '^harness/'] },
    to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown'] },
  },
  {
    name: 'sources-use-dependencies',
    comment: 'a published package is installed without its devDependencies',
    from: { path: sources },
    // A peer dependency is a development dependency, too, so that the tests have it.
    to: { dependencyTypes: ['npm-dev'], dependencyTypesNot: ['npm-peer'] },
  },
];

/** @type {import('dependency-cruiser').IConfiguration} */
export default {
  forbidden,
  options: {
    // Types are dependencies too: a layer that knows another's types knows that layer.
    tsPreCompilationDeps: true,
    skipAnalysisNotInRules: true,
    // `node:ffi` is listed with its prefix, but looked up without it.
    builtInModules: { override: [...builtinModules, 'ffi'], add: [] },
    doNotFollow: { path: '(^|/)node_modules/' },
    exclude: { path: '^(packages|apps)/[^/]+/(dist|coverage)/' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['@commitlog/source', 'node', 'import', 'types', 'default'],
    },
  },
};
