import { dirname, join } from 'node:path';
import { hasErrorCode, replaceFile } from '@commitlog/runtime';
import { whileLocked } from '../directory-lock.js';
import { CommandError, isExpected } from '../errors.js';
import { readText, unwritable } from '../small-file.js';
import type { World } from '../world.js';
import type { Context } from './context.js';

/** The contexts of this user. */
export interface Contexts {
  /** Used by commands that name no other. */
  readonly current?: string;
  readonly contexts: Readonly<Record<string, Context>>;
}

const fileBytesMax = 1024 * 1024;
const lockWaitMs = 5000;
const none: Contexts = { contexts: {} };

type Components = Pick<World, 'environment' | 'files' | 'clock'>;

/** The file with the contexts, as the XDG Base Directory Specification places it. */
function pathOf({ environment }: Components): string | undefined {
  const { XDG_CONFIG_HOME: base, HOME: home = environment.USERPROFILE } = environment;
  if (base) return join(base, 'commitlog', 'contexts.json');
  return home ? join(home, '.config', 'commitlog', 'contexts.json') : undefined;
}

/** @throws CommandError `wrong-file`, `unreadable-file` */
export async function readContexts(components: Components): Promise<Contexts> {
  const path = pathOf(components);
  if (path === undefined) return none;
  let text: string;
  try {
    text = await readText(path, { bytesMax: fileBytesMax }, components);
  } catch (error) {
    if (error instanceof CommandError && hasErrorCode(error.cause, 'ENOENT', 'ENOTDIR')) return none;
    throw error;
  }
  try {
    const { current, contexts } = JSON.parse(text) as Contexts;
    if (typeof contexts !== 'object' || contexts === null) throw new TypeError('expected an object "contexts"');
    return { contexts, ...(typeof current === 'string' && Object.hasOwn(contexts, current) && { current }) };
  } catch (cause) {
    const message = `${path} cannot be used: ${(cause as Error).message}. Correct it, or remove it to start without contexts`;
    throw new CommandError('wrong-file', message, { path, cause });
  }
}

/**
 * Changes the contexts without losing the change of a concurrent command. That protection needs a
 * file system with hard links.
 *
 * @returns the new contexts
 * @throws CommandError `unwritable-file`, and as {@link readContexts}; LogError `locked`
 */
export async function changeContexts(
  change: (before: Contexts) => Contexts,
  components: Components,
): Promise<Contexts> {
  const path = pathOf(components);
  if (path === undefined) {
    throw new CommandError('unwritable-file', 'contexts need a home directory: set HOME or XDG_CONFIG_HOME');
  }
  const save = async (): Promise<Contexts> => {
    const contexts = change(await readContexts(components));
    const text = `${JSON.stringify(contexts, undefined, 2)}\n`;
    try {
      const target = (await components.files.followLinks?.(path)) ?? path;
      await replaceFile(components.files, { path: target, text, permissions: 0o600 });
    } catch (error) {
      throw unwritable(error, path);
    }
    return contexts;
  };
  try {
    return await whileLocked({ dir: dirname(path), waitMs: lockWaitMs, isOptional: true }, components, save);
  } catch (cause) {
    if (!(cause instanceof CommandError && cause.code === 'unwritable-file')) throw cause;
    throw new CommandError('unwritable-file', `the context cannot be saved: ${cause.message}`, { path, cause });
  }
}

/**
 * The context with this name, or the current one.
 *
 * @throws CommandError `usage` if there is no such context
 */
export async function chosenContext(name: string | undefined, components: Components): Promise<Context | undefined> {
  const { current, contexts } = await readContexts(components);
  const chosen = name ?? current;
  return chosen === undefined ? undefined : requireContext(chosen, contexts);
}

/** @throws CommandError `usage` */
export function requireContext(name: string, contexts: Contexts['contexts']): Context {
  if (Object.hasOwn(contexts, name)) return contexts[name]!;
  const names = Object.keys(contexts);
  const advice =
    names.length === 0
      ? 'Create it with `commitlog context add NAME --servers HOST:PORT`'
      : `Expected one of ${names.join(', ')}`;
  throw new CommandError('usage', `there is no context "${name}". ${advice}`);
}

/**
 * Saves a context for a cluster or a certificate that a command has just created. It becomes the
 * current one if there is none. Settings that it does not have are kept.
 *
 * @returns whether it is the current one; `undefined` if it could not be saved, which is no error
 */
export async function offerContext(
  name: string,
  context: Context,
  components: Components,
): Promise<boolean | undefined> {
  const add = ({ current = name, contexts }: Contexts): Contexts => ({
    current,
    contexts: { ...contexts, [name]: { ...contexts[name], ...context } },
  });
  try {
    return (await changeContexts(add, components)).current === name;
  } catch (error) {
    if (isExpected(error)) return undefined;
    throw error;
  }
}
