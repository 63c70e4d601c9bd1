const supported = 'Node.js 20 from 20.20, 22 from 22.13, or 24 and newer';

/** The same range as `engines` in package.json. */
function isSupported(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return (major === 20 && minor >= 20) || (major === 22 && minor >= 13) || major >= 24;
}

/**
 * Warns of an unsupported version of Node.js, and exits with status 2 if the program cannot run on
 * it. Call this before other modules are loaded.
 */
export function checkNodeVersion(): void {
  if (isSupported(process.versions.node)) return;
  // The newest function that the program needs in order to load.
  const canRun = typeof process.getBuiltinModule === 'function';
  const problem = `expected ${supported}, found ${process.versions.node}: upgrade Node.js`;
  process.stderr.write(`commitlog: ${canRun ? 'warning: ' : ''}${problem}\n`);
  if (!canRun) process.exit(2);
}
