import { shellWord } from '@commitlog/runtime/internal';
import { button, element } from './dom.js';

/** A command as a person types it in a shell. */
export function commandText(...words: readonly string[]): string {
  return ['commitlog', ...words.map(shellWord)].join(' ');
}

/** The same with one argument. Kafka's clients may choose a name that looks like an option. */
export function commandAbout(command: readonly string[], name: string, ...options: readonly string[]): string {
  return commandText(...command, ...(name.startsWith('-') ? [...options, '--', name] : [name, ...options]));
}

/** A command with a button that copies it. */
export function commandLine(text: string): HTMLElement {
  const code = element('code', {}, text);
  const copy = button('Copy', {
    name: 'Copy the command',
    press: () => {
      // Browsers offer the clipboard only over HTTPS, and on localhost.
      if (navigator.clipboard === undefined) getSelection()?.selectAllChildren(code);
      else void navigator.clipboard.writeText(code.textContent).then(() => copy.replaceChildren('Copied'));
    },
  });
  return element('p', { class: 'command' }, code, copy);
}
