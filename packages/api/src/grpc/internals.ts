/** Checks for the members of grpc-js and Node.js that docs/internals/private-apis.md lists. */

/** The type of each member, by its path, such as `decoder.readState`. */
export type Members = Readonly<Record<string, 'function' | 'object' | 'number'>>;

/**
 * For members without which a limit or a check would not hold.
 *
 * @param owner describes the object, such as `a server of grpc-js`
 * @throws Error if a member is missing
 */
export function requireInternals(owner: string, object: unknown, members: Members): void {
  for (const [path, type] of Object.entries(members)) {
    const member = path
      .split('.')
      .reduce((parent, name) => (parent as Record<string, unknown> | undefined)?.[name], object);
    const found = member === null ? 'null' : typeof member;
    if (found === type) continue;
    throw new Error(
      `expected the ${type} ${path} in ${owner}, found ${found}: ` +
        'use a supported version of Node.js, and do not override the dependencies of Commitlog',
    );
  }
}
