/**
 * For tests: `node --import` this file to give a program the file rules of Windows. Paths have
 * backslashes, all users seem to have access, only writable files can be synced, an open file
 * cannot be replaced, there is no /proc, and there are named pipes. It does not imitate drives or
 * signals.
 */
// These read the platform when they load, and must see the real one.
import 'node:child_process';
import 'node:dgram';
import 'node:os';
import fs from 'node:fs';
import { registerHooks, syncBuiltinESMExports } from 'node:module';
import net from 'node:net';

/** @type {Map<number, { path: string, isWritable: boolean }>} by descriptor */
const opened = new Map();

const refusal = (/** @type {string} */ code, /** @type {string} */ what) =>
  Object.assign(new Error(`${code}: ${what}`), { code });

/** @type {(path: unknown) => unknown} */
function onThisSystem(path) {
  if (typeof path !== 'string') return path;
  return /^\/proc\/|[<>:"|?*]/.test(path) ? '/no/such/file' : path.replaceAll('\\', '/');
}

function requireWritable(/** @type {number} */ descriptor) {
  const file = opened.get(descriptor);
  if (file?.isWritable === false) throw refusal('EPERM', `sync ${file.path}`);
}

/** @type {(owner: any, name: string, wrapper: (real: any, ...args: any[]) => unknown) => void} */
function wrap(owner, name, wrapper) {
  const real = owner[name];
  owner[name] = Object.assign((/** @type {unknown[]} */ ...args) => wrapper(real, ...args), real);
}

wrap(fs, 'open', (open, path, flags, ...rest) => {
  const done = rest.pop();
  open(path, flags, ...rest, (/** @type {unknown} */ error, /** @type {number} */ descriptor) => {
    if (!error) opened.set(descriptor, { path, isWritable: flags !== 'r' });
    done(error, descriptor);
  });
});
wrap(fs, 'close', (close, descriptor, done) => {
  opened.delete(descriptor);
  close(descriptor, done);
});
for (const name of ['fsync', 'fdatasync']) {
  wrap(fs, name, (sync, descriptor, done) => {
    requireWritable(descriptor);
    sync(descriptor, done);
  });
}
wrap(fs, 'fstat', (stat, ...args) => {
  const done = args.pop();
  stat(...args, (/** @type {unknown} */ error, /** @type {fs.Stats} */ stats) => {
    if (!error) stats.mode |= 0o666;
    done(error, stats);
  });
});
wrap(fs.promises, 'open', async (open, path, flags, mode) => {
  const handle = await open(path, flags, mode);
  const { fd } = handle;
  opened.set(fd, { path, isWritable: flags !== 'r' });
  handle.once('close', () => opened.delete(fd));
  return handle;
});
wrap(fs.promises, 'rename', async (rename, from, to) => {
  if ([...opened.values()].some(({ path }) => path === to || path.startsWith(`${from}/`)))
    throw refusal('EPERM', `rename to ${to}`);
  await rename(from, to);
});

const withPath =
  /^(open|l?stat|statfs|exists|mkdir|mkdtemp|read(dir|link|File)|writeFile|realpath|rm|rmdir|unlink)(Sync)?$/;
for (const owner of [fs, fs.promises]) {
  for (const name of Object.keys(owner).filter((each) => withPath.test(each))) {
    wrap(owner, name, (real, path, ...rest) => real(onThisSystem(path), ...rest));
  }
}
for (const name of ['rename', 'link']) wrap(fs.promises, name, (real, ...paths) => real(...paths.map(onThisSystem)));

/** Like a named pipe, an abstract socket of Linux has no file, and ends with its process. */
const asSocket = (/** @type {any} */ path) => path?.replace?.(/^\\\\\.\\pipe\\/, '\0') ?? path;
wrap(net, 'connect', (connect, path, ...rest) => connect(asSocket(path), ...rest));
wrap(net, 'createServer', (createServer, ...args) => {
  const server = createServer(...args);
  wrap(server, 'listen', (listen, options, ...rest) =>
    listen.call(server, options?.path ? { ...options, path: asSocket(options.path) } : options, ...rest),
  );
  return server;
});
syncBuiltinESMExports();

registerHooks({ resolve: (name, context, next) => next(name === 'node:path' ? 'node:path/win32' : name, context) });
Object.defineProperty(process, 'platform', { value: 'win32' });
