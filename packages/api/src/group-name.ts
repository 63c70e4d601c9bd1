import { isClassicLogName } from './log-name.js';

/** Maximum size of a name in UTF-8. */
const bytesMax = 255;

/**
 * Whether a consumer group can have this name. Kafka's clients choose names such as
 * `connect-my sink`.
 */
export function isAnyGroupName(name: string): boolean {
  return /^[^\p{Cc}\p{Cs}]+$/u.test(name) && Buffer.byteLength(name) <= bytesMax;
}

/** Whether the SDK's members can join a group with this name, such as `billing`. */
export function isNativeGroupName(name: string): boolean {
  return isClassicLogName(name) && !name.includes('/');
}

/** Says why a group cannot have this name. */
export function anyGroupNameProblem(name: string): string {
  const shown = JSON.stringify(name.length <= 64 ? name : `${name.slice(0, 63)}…`);
  return `expected the name of a group, such as "billing", got ${shown}: it has 1 to ${bytesMax} bytes, and no control characters`;
}
