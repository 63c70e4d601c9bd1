/** Checks a manual against the installed package: its links, examples and first commands. */
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { basename, join } from 'node:path';
import { brokenLinksOf, codeBlocksOf } from '../lint/markdown.mjs';
import { root } from '../workspace.mjs';
import { environment, makeFolder, run, tarball } from './projects.mjs';
import { Terminal } from './terminal.mjs';

const pagesOf = (/** @type {string} */ manual) =>
  readdirSync(manual, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.md'));

/** @param {string} installed the folder of the package */
export function checkLinks(installed) {
  const broken = pagesOf(installed).flatMap((page) =>
    brokenLinksOf(join(installed, page)).map((link) => `${page}: ${link}`),
  );
  if (broken.length === 0) return;
  throw new Error(
    `expected links to installed files, found:\n${broken.join('\n')}\n` +
      'Name sources and tests by their paths, without a link. Add files for users to "files" in package.json.',
  );
}

/** A complete example makes its own client or cluster. The others continue an earlier one. */
const complete = /\b(connect|createTestCluster)\b[^;]* from 'commitlog['/]/;

/**
 * Checks the types of the SDK's example files, and of the manual's complete examples. An error in
 * `docs-http.md-2.mts` is in the second block of TypeScript in docs/http.md.
 *
 * @param {string} installed the folder of the package
 * @param {string} manual the folder with the pages
 * @returns {string} the folder with the examples
 */
export function checkExamples(installed, manual = installed) {
  /** @type {Record<string, string>} */
  const examples = {};
  for (const page of pagesOf(manual)) {
    for (const [at, block] of codeBlocksOf(join(manual, page), 'ts').entries()) {
      if (complete.test(block)) examples[`${page.replaceAll('/', '-')}-${at + 1}.mts`] = block;
    }
  }
  const compilerOptions = {
    strict: true,
    noEmit: true,
    // Node.js runs the examples by stripping their types.
    erasableSyntaxOnly: true,
    verbatimModuleSyntax: true,
    // The check `typesStrict` covers the declarations themselves.
    skipLibCheck: true,
    module: 'NodeNext',
    target: 'ESNext',
    lib: ['ESNext'],
    types: ['node'],
    paths: {
      '@commitlog/client': [join(installed, 'dist/lib/index.d.ts')],
      '@commitlog/agent': [join(installed, 'dist/lib/testing.d.ts')],
    },
  };
  const config = { compilerOptions, files: Object.keys(examples), include: [join(manual, 'apps/client/examples')] };
  if (config.files.length === 0) throw new Error('expected complete examples in the manual, found none');
  const folder = makeFolder(`project/examples-${basename(manual)}`, {
    ...examples,
    'tsconfig.json': JSON.stringify(config),
  });
  run(folder, join(root, 'node_modules/.bin/tsc'));
  return folder;
}

/** These commands are for a clone. CI runs each as a step of its own. */
const forClone = /^npm (test|run demo)\b/;

/** These commands run until Ctrl-C, so each gets a terminal of its own. */
const lasting = /^(npx )?commitlog dev\b|^curl -N |^(node|npx tsx) orders\.mts/;

/** The ports that the pages use. */
const ports = [7654, 7655, 7656, 7664, 7665, 7674, 7675];

/**
 * Runs the commands of the README, the tutorial and the page about HTTP, as one user in one folder.
 *
 * @param {string} manual the folder with the pages
 * @returns {Promise<string>} the user's folder
 */
export async function checkCommands(manual) {
  const readme = join(manual, 'README.md');
  const tutorial = join(manual, 'docs/start.md');
  const [program = ''] = codeBlocksOf(readme, 'ts');
  const [order = '', worker = '', firstTest = ''] = codeBlocksOf(tutorial, 'ts');
  const folder = makeFolder(`user-${basename(manual)}`, {
    'package.json': '{}',
    'orders.mts': program,
    'first.test.mts': firstTest,
  });
  await followPage(readme, folder, [
    [/commitlog dev/, ':7656/console'],
    [/orders\.mts/, 'one tea for table 4\none coffee for table 7'],
  ]);

  const before = readdirSync(folder).join(', ');
  const savePrograms = () => {
    writeFileSync(join(folder, 'commitlog-tutorial/order.mts'), order);
    writeFileSync(join(folder, 'commitlog-tutorial/worker.mts'), worker);
  };
  await followPage(tutorial, folder, [
    [/status .*--wait/, 'All 3 voters are up'],
    [/order\.mts table-4/, 'order 0 is stored', savePrograms],
    [/consume --log orders/, '{"drink":"tea"}'],
    [/bills .*--limit 2/, '{"drink":"tea","cents":350}\n{"drink":"coffee","cents":350}\n'],
    [/first\.test\.mts/, 'pass 1'],
  ]);
  const after = readdirSync(folder).join(', ');
  if (after !== before) throw new Error(`after the tutorial, expected the files ${before}; found ${after}`);

  await followPage(join(manual, 'docs/http.md'), folder, [
    [/commitlog dev/, ':7656/console'],
    [/offset=-1/, '[{"text":"hello"}]'],
  ]);
  return folder;
}

/**
 * Types the commands of a page in their order. Each must succeed.
 *
 * @param {string} page
 * @param {string} folder
 * @param {readonly [RegExp, string, (() => void)?][]} outputs commands of the page, a part of their
 *   output, and what the reader does before them
 */
async function followPage(page, folder, outputs) {
  const commands = commandsOf(page);
  for (const [pattern] of outputs) {
    if (!commands.some((command) => pattern.test(command))) throw new Error(`${page} has no command ${pattern}`);
  }
  await requireFreePorts();
  // By default, curl succeeds with any HTTP status.
  const settings = makeFolder('settings', { '.curlrc': 'fail\nsilent\nshow-error\nnoproxy = "*"\n' });
  const env = { ...environment, XDG_CONFIG_HOME: settings, CURL_HOME: settings };
  const first = new Terminal(folder, env);
  /** @type {Terminal[]} */
  const others = [];
  try {
    for (const command of commands) {
      const [, expected = '', prepare] = outputs.find(([pattern]) => pattern.test(command)) ?? [];
      prepare?.();
      // The pages say to stop `commitlog dev` first, because it uses the same ports.
      if (command.startsWith('commitlog agent')) await Promise.all(others.map((other) => other.close()));
      if (lasting.test(command)) {
        const other = new Terminal(folder, env);
        others.push(other);
        await other.start(command, expected);
      } else await first.run(command, expected);
    }
  } finally {
    await Promise.all([first, ...others].map((terminal) => terminal.close()));
  }
}

/**
 * The archive stands for the path of the clone. The check `gitNpm` covers the slow build from git.
 *
 * @type {(page: string) => string[]}
 */
function commandsOf(page) {
  return codeBlocksOf(page, 'sh')
    .flatMap((block) => block.trim().split(/(?<!\\)\n/))
    .filter((command) => !forClone.test(command))
    .map((command) => command.replace('git+file:///path/to/clone', `'${tarball()}'`));
}

/** The commands must not reach a server that runs on this machine already. */
async function requireFreePorts() {
  for (const port of ports) {
    const server = createServer().listen(port, '127.0.0.1');
    await once(server, 'listening').catch((cause) => {
      throw new Error(`the commands of the manual need port ${port}: stop the program that uses it`, { cause });
    });
    await once(server.close(), 'close');
  }
}
