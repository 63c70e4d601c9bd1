import { CommandError } from './errors.js';

/**
 * Checks a value by the rule of an agent's setting.
 *
 * @param name what the error calls the value. Default: the flag of the setting
 * @throws CommandError `usage` if a node cannot start with this value
 */
export async function requireValidSetting(
  path: 'node-id' | 'cluster-name',
  value: string,
  name = `--${path}`,
): Promise<void> {
  // Loaded on demand, because it contains a whole server.
  const { ConfigurationError, resolveConfiguration } = await import('@commitlog/agent');
  try {
    resolveConfiguration({ settings: { 'node-id': 'n1', insecure: true, [path]: value } });
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error;
    const { expected } = error.problems[0]!;
    throw new CommandError('usage', `${name}: expected ${expected}, got ${JSON.stringify(value)}`, { cause: error });
  }
}
