/**
 * A released program builds messages without the fields that were added later, and serves a service
 * without the later methods. ts-proto requires both, so this file rewrites its output:
 *
 * - In a message `X`, later fields are optional, and `encode` uses their defaults.
 * - `DecodedX` has all fields. `decode`, `create` and `fromPartial` return it.
 * - A later method has `isAddedLater`, which makes its handler optional.
 */
import { dirname } from 'node:path';

/** Generated code by its path, such as `log/v1/logs.ts`. */
export type Sources = ReadonlyMap<string, string>;

/**
 * The required fields of each message and the methods of each service in the first release that had
 * it, separated by spaces. The keys are like `log.v1.CreateTokenRequest`.
 */
export type FirstMembers = Readonly<Record<string, string>>;

interface Field {
  readonly name: string;
  readonly type: string;
  readonly isRequired: boolean;
  readonly text: string;
}

const messagePattern = /^export interface (\w+) \{\n(.*?)^\}\n/gms;
const fieldPattern = /^ {2}(\w+)(\??):(.*?);$/gms;
const servicePattern = /^export const (\w+Definition) = \{\n(.*?)^\} as const;/gms;
const methodPattern = /^ {4}(\w+): \{$/gm;

/** The members of all messages and services in ts-proto's output, for a release. */
export function membersIn(sources: Sources): FirstMembers {
  const members: Record<string, string> = {};
  for (const [path, source] of sources) {
    for (const [, name, body] of source.matchAll(messagePattern)) {
      const required = fieldsIn(body!).filter(({ isRequired }) => isRequired);
      members[keyOf(path, name!)] = required.map((field) => field.name).join(' ');
    }
    for (const [, name, body] of source.matchAll(servicePattern)) {
      members[keyOf(path, name!)] = Array.from(body!.matchAll(methodPattern), ([, method]) => method).join(' ');
    }
  }
  return members;
}

/** Rewrites ts-proto's output. A message or service that `first` lacks is not released yet. */
export function withLaterMembersOptional(sources: Sources, first: FirstMembers): Sources {
  const isLater = (key: string, member: string): boolean => first[key]?.split(' ').includes(member) === false;
  const messages = [...sources].flatMap(([path, source]) =>
    Array.from(source.matchAll(messagePattern), ([, name, body]) => {
      const fields = fieldsIn(body!);
      const later = fields.filter((field) => field.isRequired && isLater(keyOf(path, name!), field.name));
      return { path, name: name!, fields, later };
    }),
  );
  // A message that contains a changed one changes, too. Iterating a set includes its additions.
  const changed = new Set(messages.filter(({ later }) => later.length > 0));
  const namesFor = (path: string): string[] =>
    [...changed].filter((each) => each.path === path || imports(sources.get(path)!, each.name)).map(({ name }) => name);
  for (const _ of changed) {
    for (const message of messages) {
      if (message.fields.some(({ type }) => decoded(type, namesFor(message.path)) !== type)) changed.add(message);
    }
  }
  const rewritten = new Map(sources);
  for (const { path, ...message } of changed) {
    rewritten.set(path, withDecodedType(rewritten.get(path)!, message, namesFor(path)));
  }
  for (const [path, source] of rewritten) {
    const marked = source.replace(servicePattern, (service, name: string) =>
      service.replace(methodPattern, (line, method: string) =>
        isLater(keyOf(path, name), method) ? `${line}\n      isAddedLater: true,` : line,
      ),
    );
    rewritten.set(path, marked);
  }
  return rewritten;
}

/** @param changed the messages with a decoded type that this file declares or imports */
function withDecodedType(
  source: string,
  { name, fields, later }: { readonly name: string; readonly fields: Field[]; readonly later: Field[] },
  changed: readonly string[],
): string {
  const declaration = new RegExp(`^export interface ${name} \\{\\n.*?^\\}\\n`, 'ms');
  const encoder = new RegExp(`^ {2}encode\\(\\s*\\w+: ${name},.*?^ {2}\\},`, 'ms');
  const defaults = new RegExp(`^function createBase${name}\\(.*?^\\}`, 'ms').exec(source)![0];
  let result = source;
  for (const field of later) {
    const type = field.type.endsWith('| undefined') ? field.type : `${field.type} | undefined`;
    result = result.replace(declaration, (text) => text.replace(`\n${field.text}`, `\n  ${field.name}?:${type};`));
    const value = new RegExp(`\\b${field.name}: ([^,]+?)(,| \\};)`).exec(defaults)![1];
    if (value === 'undefined') continue;
    const use = new RegExp(`\\bmessage\\.${field.name}\\b`, 'g');
    result = result.replace(encoder, (text) => text.replace(use, `($& ?? ${value})`));
  }
  const narrowed = fields
    .filter((field) => later.includes(field) || decoded(field.type, changed) !== field.type)
    .map((field) => `  ${field.name}${field.isRequired ? '' : '?'}:${decoded(field.type, changed)};\n`)
    .join('');
  for (const other of changed.filter((each) => narrowed.includes(`Decoded${each}`))) {
    if (!imports(result, `Decoded${other}`)) result = result.replace(importOf(other), `$&, type Decoded${other}`);
  }
  const comment = `/** {@link ${name}} as it is received: with the fields that a sender may leave out. */`;
  return result
    .replace(declaration, `$&\n${comment}\nexport interface Decoded${name} extends ${name} {\n${narrowed}}\n`)
    .replaceAll(`): ${name} {`, `): Decoded${name} {`)
    .replace(new RegExp(`MessageFns<\\s*${name}\\s*>`), `MessageFns<${name}, Decoded${name}>`)
    .replace(/^interface MessageFns<T> \{.*?^\}/ms, (text) =>
      text.replace('<T> {', '<T, Decoded = T> {').replaceAll('): T;', '): Decoded;'),
    );
}

function fieldsIn(body: string): Field[] {
  return Array.from(body.matchAll(fieldPattern), ([text, name, mark, type]) => ({
    ...{ text, name: name!, type: type! },
    isRequired: mark === '',
  }));
}

function decoded(type: string, changed: readonly string[]): string {
  return type.replace(/\w+/g, (word) => (changed.includes(word) ? `Decoded${word}` : word));
}

function importOf(name: string): RegExp {
  return new RegExp(`^import \\{[^}]*\\b${name}\\b`, 'm');
}

function imports(source: string, name: string): boolean {
  return importOf(name).test(source);
}

function keyOf(path: string, name: string): string {
  return `${dirname(path).replaceAll(/[/\\]/g, '.')}.${name}`;
}
