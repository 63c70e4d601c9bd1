/**
 * Builds the package `commitlog`, which is the root of this repository, from the sources of all
 * packages. npm runs it before it packs the package and when it installs the package from a git
 * URL. In that case only the dependencies of the root are installed: no workspace, and no other
 * tools.
 *
 * `--no-types` leaves out the declarations, which take most of the time.
 */
import { execSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { isAbsolute, join, posix, relative, sep } from 'node:path';
import { root, workspacePackages } from '../workspace.mjs';

const { build } = await import('esbuild').catch((error) => {
  if (existsSync(join(root, 'node_modules'))) throw error;
  // `npm pack` installs nothing in a fresh clone. The setup does, and then runs this script again.
  // Standard output belongs to npm, which prints the name of the archive there.
  execSync('npm run -s setup', { cwd: root, stdio: ['ignore', process.stderr, process.stderr] });
  process.exit();
});
// It needs esbuild, too.
const { viewerModule } = await import('./viewers.mjs');

const { version, engines, dependencies, peerDependencies } = JSON.parse(
  readFileSync(join(root, 'package.json'), 'utf8'),
);

/** The source file of every export, such as `@commitlog/runtime/node`. */
const sources = Object.fromEntries(
  workspacePackages().flatMap(({ folder, name, exports }) =>
    Object.entries(exports).flatMap(([subpath, conditions]) => {
      const source = /** @type {Record<string, string>} */ (conditions)['@commitlog/source'];
      return source === undefined ? [] : [[name + subpath.slice(1), `./${posix.join(folder, source)}`]];
    }),
  ),
);

/** Modules that users import. They have types. */
const modules = { index: 'apps/client/src/index.ts', testing: 'apps/agent/src/node/testing.ts' };

/** The module `commitlog/browser`. */
const forBrowsers = 'packages/http/src/client.ts';

/** Programs find the texts and policies from the folder above their own. */
const files = {
  'text/the-log': 'apps/cli/text/the-log.txt',
  'policies/model': 'packages/auth/policies/model.conf',
  'policies/policy': 'packages/auth/policies/policy.csv',
};

/**
 * A module that refuses an older Node.js. The SDK loads it with its first CommonJS dependency,
 * instead of failing in a later call. Bun and Deno report versions whose bugs they do not have.
 */
const nodeVersionCheck = `const rankOf = (version) => version.split('.').reduce((rank, part) => rank * 1000 + parseInt(part, 10), 0);
const [oldest, found] = ['${engines.node.replace('>=', '')}', process.versions.node];
if (!process.versions.bun && !process.versions.deno && rankOf(found) < rankOf(oldest)) throw new Error('commitlog: expected Node.js ' + oldest + ' or newer, found ' + found + ': upgrade Node.js');`;

/**
 * The file that `require` loads. Node.js and bundlers can require the ES module, so a program that
 * also imports it has one copy of each class. Jest cannot, and gets the copy in CommonJS.
 */
const requireEntryOf = (/** @type {string} */ name) => `try {
  module.exports = require('./${name}.js');
} catch (error) {
  // Older versions of Jest parse the file as CommonJS.
  if (error.code !== 'ERR_REQUIRE_ESM' && error.name !== 'SyntaxError') throw error;
  // Bundlers would follow a plain call, and include both copies.
  module.exports = Reflect.get(module, 'require').call(module, '../commonjs/${name}.cjs');
}
`;

/**
 * Node.js loads a few large files much faster than a thousand small ones. So everything that the
 * sources import is bundled, except for the dependencies that the package declares.
 */
async function buildPrograms() {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: {
      ...files,
      ...inLib(modules),
      'lib/main': 'apps/cli/src/main.ts',
      'lib/agent-process': 'apps/cli/src/node/agent-process.ts',
    },
    outdir: 'dist',
    chunkNames: 'chunks/[name]-[hash]',
    bundle: true,
    splitting: true,
    // A node starts faster without comments and indentation. Names stay, for stack traces.
    minifyWhitespace: true,
    // Node.js prints the whole line of an uncaught error.
    lineLimit: 200,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    alias: sources,
    inject: ['scripts/build/real-timers.mjs'],
    // grpc-js needs the last one only for services that this package does not use.
    external: [...Object.keys(dependencies), '@grpc/proto-loader'],
    loader: { '.txt': 'copy', '.conf': 'copy', '.csv': 'copy' },
    plugins: [
      {
        name: 'node-version-check',
        setup(build) {
          build.onResolve({ filter: /^node-version-check$/ }, ({ path }) => ({ path, namespace: 'check' }));
          build.onLoad({ filter: /./, namespace: 'check' }, () => ({ contents: nodeVersionCheck }));
        },
      },
      {
        // CommonJS dependencies require modules that an ES module can only import.
        name: 'required-by-commonjs',
        setup(build) {
          build.onResolve({ filter: /./ }, ({ path, kind }) =>
            kind === 'require-call' && (isBuiltin(path) || Object.hasOwn(peerDependencies, path))
              ? { path, namespace: 'required' }
              : undefined,
          );
          build.onLoad({ filter: /./, namespace: 'required' }, ({ path }) => {
            const name = JSON.stringify(path);
            return {
              contents: isBuiltin(path)
                ? `require('node-version-check'); module.exports = process.getBuiltinModule(${name});`
                : `export * from ${name};`,
            };
          });
        },
      },
      {
        // AWS's CommonJS files have all commands of S3, and load each other with `import()`.
        name: 'aws-as-es-modules',
        setup(build) {
          build.onResolve({ filter: /^@(aws-sdk|smithy)\// }, async ({ path, kind, resolveDir, pluginData }) => {
            if (pluginData === 'nested') return undefined;
            const found = await build.resolve(path, { kind, resolveDir, pluginData: 'nested' });
            return { ...found, path: found.path.replace(`${sep}dist-cjs${sep}`, `${sep}dist-es${sep}`) };
          });
        },
      },
      {
        name: 'viewer',
        setup(build) {
          build.onResolve({ filter: /^#viewer$/ }, ({ importer }) => {
            const [name = ''] = relative(join(root, 'packages'), importer).split(sep);
            return { path: name, namespace: 'viewer' };
          });
          build.onLoad({ filter: /./, namespace: 'viewer' }, ({ path }) => ({ contents: viewerModule(path) }));
        },
      },
    ],
    metafile: true,
    logLevel: 'warning',
  });
  checkDynamicImports(metafile);
  // Names of chunks contain a hash, so those of earlier builds would stay.
  for (const name of readdirSync(join(root, 'dist/chunks'))) {
    if (!Object.hasOwn(metafile.outputs, `dist/chunks/${name}`)) rmSync(join(root, 'dist/chunks', name));
  }
  const inputs = [...Object.keys(metafile.inputs), ...(await buildForBrowsers())];
  writeFileSync(join(root, 'dist/third-party-licenses.txt'), licensesOf(inputs));
}

/** One file without imports, which a page can also load without a bundler. @returns its inputs */
async function buildForBrowsers() {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [forBrowsers],
    outfile: 'dist/lib/browser.js',
    bundle: true,
    minifyWhitespace: true,
    lineLimit: 200,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    metafile: true,
    logLevel: 'warning',
  });
  return Object.keys(metafile.inputs);
}

/** Converts each built module, with its chunks, to one file of CommonJS. */
async function buildCommonJs() {
  const names = Object.keys(modules);
  for (const name of names) writeFileSync(join(root, `dist/lib/${name}.cjs`), requireEntryOf(name));
  await build({
    absWorkingDir: root,
    entryPoints: names.map((name) => `dist/lib/${name}.js`),
    outdir: 'dist/commonjs',
    outExtension: { '.js': '.cjs' },
    bundle: true,
    packages: 'external',
    // `sideEffects` of the package is not true of its chunks.
    ignoreAnnotations: true,
    minifyWhitespace: true,
    lineLimit: 200,
    format: 'cjs',
    platform: 'node',
    target: 'node26',
    // Jest needs a flag for `import()`.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': 'importMetaUrl' },
    banner: { js: "'use strict'; const importMetaUrl = require('node:url').pathToFileURL(__filename).href;" },
    // `jest.spyOn` cannot replace the getters that esbuild exports.
    footer: { js: "module.exports = Object.defineProperty({ ...module.exports }, '__esModule', { value: true });" },
    // The first build has reported the warnings that concern our sources.
    logLevel: 'error',
  });
}

/**
 * In a bundle with chunks, `import()` of a CommonJS module returns only `default`. Node.js and the
 * types offer the named exports, too, so such code would fail only in the installed program.
 *
 * @param {import('esbuild').Metafile} metafile
 */
function checkDynamicImports({ inputs }) {
  for (const [importer, { imports }] of Object.entries(inputs)) {
    const found = imports.find(({ kind, path }) => kind === 'dynamic-import' && inputs[path]?.format === 'cjs');
    if (found === undefined) continue;
    throw new Error(
      `${importer}: expected an ES module in import(), found the CommonJS module "${found.original}". ` +
        'Import it statically in a file of its own, and pass that file to import().',
    );
  }
}

/**
 * The licences of the packages to which these files belong, with the versions of the packages. Of a
 * package without a licence file, scripts/build/third-party-licenses.txt has the text, or its
 * manifest names the licence.
 *
 * @param {readonly string[]} paths
 */
function licensesOf(paths) {
  const others = readFileSync(join(root, 'scripts/build/third-party-licenses.txt'), 'utf8');
  /** @type {Map<string, string[]>} the packages with the same text */
  const packagesOf = new Map();
  for (const folder of new Set(paths.flatMap((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []))) {
    const { name, version, license } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
    const names = readdirSync(join(root, folder)).filter((file) => /^(licen[cs]e|notice)/i.test(file));
    const found = names.map((file) => readFileSync(join(root, folder, file), 'utf8').trim()).join('\n\n');
    const text = found === '' && !others.includes(`==== ${name},`) ? `Licence: ${license}` : found;
    packagesOf.set(text, [...(packagesOf.get(text) ?? []), `${name} ${version}`]);
  }
  packagesOf.delete('');
  const texts = [...packagesOf].map(([text, packages]) => `==== ${packages.join(', ')}\n\n${text}\n`);
  return [others, ...texts].join('\n');
}

/**
 * One declaration file for each module, which imports nothing from this repository, and a copy of
 * it for CommonJS.
 */
async function buildTypes() {
  const [{ rollup }, { dts }, { default: ts }] = await Promise.all([
    import('rollup'),
    import('rollup-plugin-dts'),
    import('@typescript/typescript6'),
  ]);
  const paths = Object.fromEntries(Object.entries(sources).map(([name, source]) => [name, [source]]));
  const bundle = await rollup({
    input: join(root, modules.index),
    external: (name) => !isAbsolute(name) && !/^\.|^@commitlog\//.test(name),
    plugins: [dts({ tsconfig: join(root, 'tsconfig.base.json'), compilerOptions: { paths, stripInternal: true } })],
  });
  const { output } = await bundle.generate({ format: 'es' });
  // These types import nothing, unlike the code behind them.
  const typesOf = (/** @type {string} */ path) =>
    ts.transpileDeclaration(readFileSync(join(root, path), 'utf8'), {}).outputText;
  const testing = typesOf(modules.testing);
  writeFileSync(join(root, 'dist/lib/browser.d.ts'), typesOf(forBrowsers));
  for (const extension of ['d.ts', 'd.cts']) {
    writeFileSync(join(root, `dist/lib/index.${extension}`), output[0].code);
    writeFileSync(join(root, `dist/lib/testing.${extension}`), testing);
  }
}

/** Programs read their version here. */
const manifest = join(root, 'dist/package.json');

/** @param {string} built the file that a build writes last */
function isUpToDate(built) {
  const inputs = workspacePackages()
    .flatMap(({ folder }) => ['src', 'policies', 'text', 'package.json'].map((name) => join(root, folder, name)))
    .filter((path) => existsSync(path))
    .flatMap((path) => (path.endsWith('.json') ? [path] : filesIn(path)));
  const others = [
    'package.json',
    'pnpm-lock.yaml',
    'scripts/build/prepare.mjs',
    'scripts/build/real-timers.mjs',
    'scripts/build/viewers.mjs',
    'scripts/build/third-party-licenses.txt',
  ].map((path) => join(root, path));
  return existsSync(built) && [...inputs, ...others].every((path) => statSync(path).mtimeMs < statSync(built).mtimeMs);
}

const filesIn = (/** @type {string} */ folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path));

const inLib = (/** @type {Record<string, string>} */ entries) =>
  Object.fromEntries(Object.entries(entries).map(([name, path]) => [`lib/${name}`, path]));

// Most installations in a clone change no source.
mkdirSync(join(root, 'dist/lib'), { recursive: true });
const needsPrograms = !isUpToDate(manifest);
const needsTypes = !process.argv.includes('--no-types') && !isUpToDate(join(root, 'dist/lib/testing.d.cts'));
await Promise.all([needsPrograms && buildPrograms().then(buildCommonJs), needsTypes && buildTypes()]);
if (needsPrograms) writeFileSync(manifest, `${JSON.stringify({ type: 'module', version })}\n`);
