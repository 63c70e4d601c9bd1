/** Whether a text is the name of a log, a prefix followed by `*`, or `*` for all logs. */
export function isLogPattern(text: string): boolean {
  if (text === '*') return true;
  const isPrefix = text.endsWith('*');
  const name = isPrefix ? text.slice(0, -1) : text;
  // A prefix may end with a slash: `orders/*`.
  const parts = (isPrefix && name.endsWith('/') ? name.slice(0, -1) : name).split('/');
  return parts.every((part) => /^[\w-][\w.-]{0,248}$/.test(part)) && !name.startsWith('-') && !name.includes('..');
}

/** Whether a text is the name of a consumer group, or a prefix followed by `*`. */
export function isGroupPattern(text: string): boolean {
  return /^[^*]{0,255}\*$|^[^*]{1,255}$/.test(text);
}

/** Whether a pattern includes a log. */
export function includesLog(pattern: string, log: string): boolean {
  return pattern.endsWith('*') ? log.startsWith(pattern.slice(0, -1)) : log === pattern;
}
