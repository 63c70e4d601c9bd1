/** The same as `engines` in package.json. */
const oldestSupported = '26.15.1';

const rankOf = (version: string): number =>
  version.split('.').reduce((rank, part) => rank * 1000 + Number.parseInt(part, 10), 0);

/**
 * Exits with status 2 on an older Node.js. Call this before other modules are loaded, because their
 * syntax or imports would fail there with a message that does not name the cause.
 */
export function checkNodeVersion(): void {
  const found = process.versions.node;
  if (rankOf(found) >= rankOf(oldestSupported)) return;
  process.stderr.write(`commitlog: expected Node.js ${oldestSupported} or newer, found ${found}: upgrade Node.js\n`);
  process.exit(2);
}
