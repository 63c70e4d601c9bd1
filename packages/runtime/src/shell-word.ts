/** Characters that hide text or control a terminal. */
const invisible = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** One word for a shell, which passes on the same bytes. */
export function shellWord(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  if (word.search(invisible) === -1) return `'${word.replaceAll("'", `'\\''`)}'`;
  const escaped = (character: string): string =>
    Array.from(new TextEncoder().encode(character), (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');
  return `$'${word.replaceAll(/['\\]/g, '\\$&').replaceAll(invisible, escaped)}'`;
}

/** The last argument of a command. Kafka's clients may choose a name that looks like an option. */
export function shellArgument(name: string): string {
  return name.startsWith('-') ? `-- ${shellWord(name)}` : shellWord(name);
}
