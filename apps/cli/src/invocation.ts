import type { Context } from './contexts/context.js';
import { visibleJson, visibleLines } from './presentation/invisible.js';
import { type Paint, painted } from './presentation/paint.js';
import type { World } from './world.js';

/**
 * How results are printed: for people, as one JSON object on the last line, as one JSON object per
 * line, or as YAML.
 */
export const formats = ['table', 'json', 'ndjson', 'yaml'] as const;

export type Format = (typeof formats)[number];

/** Names that other programs use. */
const otherNames: Readonly<Record<string, Format>> = { text: 'table', jsonl: 'ndjson', yml: 'yaml' };

export function formatNamed(text: string): Format | undefined {
  return formats.find((each) => each === text) ?? (Object.hasOwn(otherNames, text) ? otherNames[text] : undefined);
}

/** The result of a command in each format. */
export interface Result {
  /** The object of `json`: counts as numbers. */
  readonly json: object;
  /** The objects of `ndjson`, where the result is a list; by default that of `json`. */
  readonly lines?: readonly object[];
  /** For people; ends with a line feed. */
  readonly text: string;
  /** Colour of the first paragraph of `text`. */
  readonly paint?: Paint;
}

/** What each command gets: the world, how to print, and where to put its exit status. */
export interface Invocation {
  readonly world: World;
  /**
   * The absolute form of a path on the command line.
   *
   * @throws CommandError `usage` if the path or `--cwd` is empty
   */
  readonly pathOf: (path: string) => string;
  /** Valid once an action runs. */
  format: Format;
  /** The context of a command that connects to a cluster. Valid once its action runs. */
  context?: Context;
  /** Prints a result on standard output in the chosen format. */
  readonly print: (result: Result) => void;
  /** Set unless it is 0. */
  status: number;
  /** What the JSON of an error says besides its code and message. */
  errorDetails?: object;
}

export function printed(
  { json, lines, text, paint }: Result,
  { format, world }: Invocation,
  toYaml: (value: unknown) => string,
): string {
  switch (format) {
    case 'table':
      return paint === undefined
        ? visibleLines(text)
        : visibleLines(text).replace(/.+(\n.+)*/, (first) => painted(first, paint, world.out));
    case 'json':
      return `${visibleJson(json)}\n`;
    case 'ndjson':
      return (lines ?? [json]).map((line) => `${visibleJson(line)}\n`).join('');
    case 'yaml':
      return toYaml(json);
  }
}
