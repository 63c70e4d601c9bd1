/** Temporary projects outside of this repository, and a user's commands in them. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from '../kit/temporary.mjs';
import { root } from '../workspace.mjs';

export const top = temporaryDirectory('commitlog-install-').path;

/**
 * The environment of a user's shell: npm and pnpm add variables for the scripts of this repository.
 * Variables of Commitlog could name a real cluster.
 *
 * The cache is empty at first. npm 12 installs from git only where this is allowed.
 */
export const environment = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(npm_|pnpm_|INIT_CWD$|NODE_|COMMITLOG_)/i.test(name)),
  ),
  npm_config_cache: join(top, 'cache'),
  npm_config_allow_git: 'root',
};

/**
 * @param {string} folder
 * @param {string} command
 * @param {readonly string[]} args
 * @returns {string} standard output
 * @throws Error with the output of a command that failed
 */
export function run(folder, command, ...args) {
  const options = { cwd: folder, env: environment, encoding: /** @type {const} */ ('utf8'), timeout: 600_000 };
  const { status, stdout, stderr, error } = spawnSync(command, args, options);
  if (status === 0) return stdout;
  throw new Error(`${command} ${args.join(' ')}: ${error?.message ?? `exit status ${status}`}\n${stdout}${stderr}`);
}

/** @type {(name: string, files?: Record<string, string>) => string} */
export function makeFolder(name, files = {}) {
  const folder = join(top, name);
  mkdirSync(folder, { recursive: true });
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  return folder;
}

/** @type {<T>(make: () => T) => () => T} */
export function once(make) {
  /** @type {{ readonly made: ReturnType<typeof make> } | undefined} */
  let result;
  return () => {
    result ??= { made: make() };
    return result.made;
  };
}

export const tarball = once(() => {
  const folder = makeFolder('tarball');
  run(root, 'npm', 'pack', '--pack-destination', folder);
  return join(folder, ...readdirSync(folder));
});
