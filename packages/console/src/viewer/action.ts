import type { ActionResults } from '../answers.js';
import { commandAbout } from './command.js';
import type { Field } from './fields.js';
import type { Parameters, Server } from './server.js';

/** An action as the visitor has filled it in. */
export interface ActionCall {
  readonly parameters: Parameters;
  readonly server: Server;
  readonly signal: AbortSignal;
  /** Shows how far it is. */
  readonly onProgress: (text: string) => void;
}

/**
 * Something that the visitor can do. Most have the name, the subject and the options of the
 * command that does the same: `trim-log` is `commitlog log trim`.
 */
export interface Action {
  readonly name: keyof ActionResults | 'download-log';
  readonly title: string;
  /** Name of the log or group. */
  readonly subject: string | Field;
  readonly fields?: readonly Field[];
  /** Text of the button. */
  readonly label: string;
  /** The command that does the same, if it has another form. Empty: there is none. */
  readonly command?: (parameters: Parameters) => string;
  /** Says what will be lost. The visitor has to agree, unless it returns `undefined`. */
  readonly warning?: (call: ActionCall) => Promise<string | undefined>;
  /** Whether these values need the warning. Default: all values do. */
  readonly needsWarning?: (parameters: Parameters) => boolean;
  /** Returns what was done, in words. */
  readonly run: (call: ActionCall) => Promise<string>;
  /** The address to go to then. Default: the visitor stays. */
  readonly goTo?: (parameters: Parameters) => string;
}

/** The parameters of an action as it is filled in. */
export function parametersOf({ name, subject, fields = [] }: Action): Parameters {
  const [, kind] = name.split('-') as [string, string];
  const given = fields
    .filter((field) => !field.isHidden?.())
    .map((field) => [field.option, field.value()] as const)
    .filter(([, value]) => value !== '');
  return { [kind]: typeof subject === 'string' ? subject : subject.value(), ...Object.fromEntries(given) };
}

/** The command that does the same as an action. */
export function commandOf(action: Action): string {
  if (action.command !== undefined) return action.command(parametersOf(action));
  const [verb, kind] = action.name.split('-') as [string, string];
  const { [kind]: subject = '', ...options } = parametersOf(action);
  const isFlag = (option: string) => action.fields?.some((field) => field.option === option && field.isFlag);
  const flags = Object.entries(options).flatMap(([option, value]) => [
    `--${option}`,
    ...(isFlag(option) ? [] : [value]),
  ]);
  return commandAbout([kind, verb], subject === '' ? 'NAME' : subject, ...flags);
}
