import { basename, dirname, extname, join } from 'node:path';
import { sizeText } from '@commitlog/runtime/internal';
import type { Command } from 'commander';
import { type AdminAddressOptions, adminAddressOf, withAdminAddress } from '../admin-address.js';
import { CommandError } from '../errors.js';
import type { Invocation } from '../invocation.js';
import { nonEmpty } from '../kinds.js';
import { count } from '../presentation/quantity.js';
import { readText, writeNew } from '../small-file.js';

/** The page holds the trace as one string, and so does the browser. */
const traceBytesMax = 256 * 1024 * 1024;

interface TimelineOptions extends AdminAddressOptions {
  readonly log?: string;
  readonly out?: string;
  readonly title?: string;
}

export function timelineCommand(parent: Command, { world, pathOf, print }: Invocation): void {
  withAdminAddress(parent.command('timeline'))
    .description(
      'draw a trace of Raft (docs/internals/trace.md) as an HTML page that any browser opens offline, or watch a log live',
    )
    .argument('[trace]', 'the trace: NDJSON, or saved from a node by curl -N http://…/trace')
    .option('--log <name>', 'print the link to the live page of this log on the node on this machine', nonEmpty)
    .option('--out <file>', 'the page to create (default: the name of the trace with .html)')
    .option('--title <text>', 'title of the page (default: the name of the trace)')
    .addHelpText(
      'after',
      '\nExamples:\n  commitlog timeline trace.ndjson --out election.html\n  commitlog timeline --log orders',
    )
    .action(async (file: string | undefined, { log, out, title, ...options }: TimelineOptions) => {
      if ((file === undefined) === (log === undefined)) {
        throw new CommandError('usage', 'name either a trace, or a log with --log');
      }
      if (file === undefined) {
        const link = `http://${adminAddressOf(options, world)}/timeline?${new URLSearchParams({ log: log! })}`;
        return print({ json: { link }, text: `${link}\n` });
      }
      const path = pathOf(file);
      const text = await readText(path, { bytesMax: traceBytesMax }, world);
      // Loaded here: the script of the page would delay every other command.
      const { traceOfEventStream } = await import('@commitlog/timeline');
      const trace = traceOfEventStream(text);
      const events = trace.split('\n').filter((line) => line.trim() !== '').length;
      if (events === 0) throw new CommandError('wrong-file', `${path} contains no events`, { path });
      const { page, tornLine } = await pageOf(trace, { path, title: title ?? basename(path) });
      const drawn = tornLine === null ? events : events - 1;
      const name = basename(path, extname(path));
      const target = out === undefined ? join(dirname(path), `${name}.html`) : pathOf(out);
      await writeNew(target, { text: page, permissions: 0o644 }, world);
      const bytes = Buffer.byteLength(page);
      print({
        json: { timeline: target, events: drawn, bytes, ...(tornLine !== null && { tornLine }) },
        text: `${target}: ${count(drawn)} events, ${sizeText(bytes)}; open it in a browser${tornWords(tornLine)}\n`,
      });
    });
}

function tornWords(line: number | null): string {
  return line === null ? '' : `\nline ${line} is incomplete and was left out`;
}

async function pageOf(
  trace: string,
  { path, title }: { readonly path: string; readonly title: string },
): Promise<{ readonly page: string; readonly tornLine: number | null }> {
  const { TraceError, timelinePage } = await import('@commitlog/timeline');
  try {
    let tornLine: number | null = null;
    const onTorn = (line: number): void => {
      tornLine = line;
    };
    return { page: timelinePage({ title, events: trace, onTorn }), tornLine };
  } catch (error) {
    if (!(error instanceof TraceError)) throw error;
    throw new CommandError('wrong-file', `${path} is not a trace: ${error.message}`, { path, cause: error });
  }
}
