// oxlint-disable-next-line no-restricted-imports -- this function only converts text
import { fileURLToPath } from 'node:url';

const pathOf = (name: string): string => fileURLToPath(new URL(`../policies/${name}`, import.meta.url));

/** Path of the default Casbin model, which has prefix patterns and roles, and where denials win. */
export const defaultModelPath: string = pathOf('model.conf');

/**
 * Path of an example policy for the default model. It allows everything to `root`, and nothing to
 * others.
 */
export const defaultPolicyPath: string = pathOf('policy.csv');
